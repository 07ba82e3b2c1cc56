package replica

import (
	"fmt"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// quietCore returns a core that nobody runs, with peers that are alive.
func quietCore(name string, peers ...string) *Core {
	now := time.UnixMilli(simStart)
	cfg := DefaultConfig()
	cfg.Origin = Origin{name, 1}
	c := New(cfg, consistency.NewDataStore(), now)
	for _, p := range peers {
		c.Observe(now, Node{Origin: Origin{p, 1}, Alive: true})
	}
	return c
}

// publication is a client with a connection. Ten of them are in one service.
func publication(n int) consistency.Publication {
	i := host(n)
	return consistency.Publication{
		Service: serviceKey("com.example.service-" + strconv.Itoa(n/10)), Publisher: "1700000000000_" + i.IP + "_40000",
		Instances: []*naming.Registration{i},
	}
}

func heapInUse() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// BenchmarkCore_Publish is a registration. The peers are up to date: they get a message for
// each hundred registrations.
func BenchmarkCore_Publish(b *testing.B) {
	for _, bc := range []struct {
		peers []string
		have  int
	}{{nil, 0}, {nil, 100_000}, {[]string{"n2", "n3"}, 0}, {[]string{"n2", "n3"}, 100_000}, {[]string{"n2", "n3"}, 1_000_000}} {
		b.Run(fmt.Sprintf("peers=%d/have=%d", len(bc.peers), bc.have), func(b *testing.B) {
			c := quietCore("n1", bc.peers...)
			now := c.now
			register := func(n int) {
				c.Publish(now, publication(n))
				if n%100 < 99 {
					return
				}
				now = now.Add(10 * time.Millisecond)
				for _, p := range c.alive {
					c.Next(now, p.name)
					p.position, p.flight = c.own.length, 0
				}
			}
			for n := range bc.have {
				register(n)
			}
			b.ReportAllocs()
			n := bc.have
			for b.Loop() {
				register(n % (bc.have + 1000))
				n++
			}
		})
	}
}

// BenchmarkCore_Merge takes the log of another node. It reports the cost of one entry and the
// memory that the entry needs, with its place in the table.
func BenchmarkCore_Merge(b *testing.B) {
	for _, count := range []int{10_000, 100_000, 1_000_000} {
		b.Run(strconv.Itoa(count), func(b *testing.B) {
			var messages [][]byte
			from := quietCore("n1", "n2")
			for n := range count {
				from.Publish(from.now, publication(n))
			}
			size := 0
			for p := from.peers["n2"]; p.position < from.own.length; {
				message, _ := from.Next(from.now.Add(batchInterval), p.name)
				m, err := Decode(message)
				require.NoError(b, err)
				p.position, p.flight = m.parts[0].to, 0
				messages = append(messages, message)
				size += len(message)
			}
			from = nil
			b.ReportAllocs()
			for b.Loop() {
				b.StopTimer()
				to := quietCore("n2", "n1")
				before := heapInUse()
				b.StartTimer()
				begin := time.Now()
				for _, message := range messages {
					m, err := Decode(message)
					require.NoError(b, err)
					to.Handle(to.now, "n1", m)
				}
				spent := time.Since(begin)
				b.StopTimer()
				require.EqualValues(b, count, to.logs[Origin{"n1", 1}].live)
				b.ReportMetric(float64(spent.Nanoseconds())/float64(count), "ns/datum")
				b.ReportMetric(float64(heapInUse()-before)/float64(count), "heap-B/datum")
				b.ReportMetric(float64(size)/float64(count), "wire-B/datum")
				runtime.KeepAlive(to)
				b.StartTimer()
			}
		})
	}
}
