package replica

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"rollcall/consistency"
)

// longest measures calls by the processor time of their thread, because others may share the
// machine.
type longest map[string]time.Duration

func (l longest) call(name string, fn func()) {
	begin := threadTime()
	fn()
	l[name] = max(l[name], threadTime()-begin)
}

func (l longest) report(b *testing.B, event string) {
	b.Helper()
	for name, d := range l {
		b.ReportMetric(float64(d.Microseconds())/1000, event+"-"+name+"-ms")
	}
	clear(l)
}

func threadTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		panic(err)
	}
	return time.Duration(t.Nano())
}

// BenchmarkCore_LongestCall reports the longest call while many clients are lost at once, and
// while an origin with many entries is dead. Each call blocks all others of a node.
func BenchmarkCore_LongestCall(b *testing.B) {
	for _, nodes := range []int{2, 9} {
		b.Run(fmt.Sprint("nodes=", nodes), func(b *testing.B) { longestCall(b, nodes) })
	}
}

// longestCall has n1 die, which has the first instances, while clients of n2 come, go and are lost. All
// nodes share the rest.
func longestCall(b *testing.B, nodes int) {
	b.Helper()
	const all, dying, lost = 1_000_000, 300_000, 100_000
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var names []string
	for n := range nodes {
		names = append(names, "n"+strconv.Itoa(n+1))
	}
	for b.Loop() {
		now := time.UnixMilli(simStart)
		var running []*Core
		for n, name := range names {
			running = append(running, quietCore(name, slices.Delete(slices.Clone(names), n, n+1)...))
		}
		n1, n2 := running[0], running[1]
		calls, apart := make(longest), false // apart: n1 and n2 do not reach each other
		send := func(from, to *Core) {
			for range 20 {
				message, _ := from.Next(now, to.own.Node)
				if message == nil {
					return
				}
				m, err := Decode(message)
				require.NoError(b, err)
				calls.call("handle", func() { to.Handle(now, from.own.Node, m) })
			}
		}
		next := all
		pass := func(d time.Duration) {
			for end := now.Add(d); now.Before(end); {
				now = now.Add(10 * time.Millisecond)
				next++
				calls.call("publish", func() { n2.Publish(now, publication(next)) })
				for _, c := range running {
					if now.UnixMilli()%Tick.Milliseconds() == 0 {
						more := true
						for n := 0; n < 10 && more; n++ {
							calls.call("tick", func() { more = c.Tick(now) })
						}
					}
					for _, to := range running {
						if c != to && (!apart || !slices.Contains(running[:2], c) || !slices.Contains(running[:2], to)) {
							send(c, to)
						}
					}
				}
			}
		}
		for n := range all {
			owner := n1
			if n >= dying {
				owner = n2
				if n >= dying+2*lost {
					owner = running[1+n%(nodes-1)]
				}
			}
			owner.Publish(now, publication(n))
			if n%100_000 == 0 {
				pass(time.Second)
			}
		}
		pass(20 * time.Second)
		calls.report(b, "fill")

		for n := range lost {
			p := publication(dying + n)
			calls.call("lose", func() {
				n2.Lose(now, p.Service, p.Publisher, consistency.Loss{Cause: consistency.CauseConnectionClosed, Stay: 500 * time.Millisecond})
			})
		}
		begin := now
		for slices.ContainsFunc(running, func(c *Core) bool { return c.State(now).Waiting > 0 }) || now.Sub(begin) < time.Second {
			pass(100 * time.Millisecond)
		}
		b.ReportMetric(now.Sub(begin).Seconds(), "lost-s")
		pass(20 * time.Second)
		require.Equal(b, next-all, count(n1)-(all-lost))
		calls.report(b, "lost")

		// The log of n1 is transferred from the start, and does not confirm many entries.
		n1.Observe(now, Node{Origin: n2.own.Origin})
		for n := range lost {
			p := publication(n)
			p.Instances = nil
			n1.Publish(now, p)
		}
		apart = true
		pass(20 * time.Second)
		apart = false
		n1.Observe(now, Node{Origin: n2.own.Origin, Alive: true})
		pass(30 * time.Second)
		require.Equal(b, next-all, count(n2)-(all-2*lost))
		calls.report(b, "back")

		running, begin = running[1:], now
		for _, c := range running {
			c.Observe(now, Node{Origin: Origin{"n1", 1}, Death: Left})
		}
		for n2.logs[Origin{"n1", 1}] != nil {
			pass(100 * time.Millisecond)
		}
		b.ReportMetric((now.Sub(begin) - n2.cfg.Grace).Seconds(), "died-s")
		pass(time.Second)
		require.Equal(b, next-all, count(n2)-(all-lost-dying))
		calls.report(b, "died")
	}
}

func count(c *Core) int {
	_, instances := c.table.Counts()
	return instances
}
