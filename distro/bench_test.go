package distro

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func publication(n int) consistency.Publication {
	p := consistency.Publication{Service: service("com.example.service-" + strconv.Itoa(n/10)), Publisher: fmt.Sprintf("1700000000000_10.0.0.1_%d", n)}
	p.Instances = append(p.Instances, host(n))
	return p
}

// BenchmarkCluster_Latency is the time from a registration on one node until
// another one shows it, over loopback, at rest and at a rate of changes.
func BenchmarkCluster_Latency(b *testing.B) {
	for _, rate := range []int{0, 1000, 5000} {
		b.Run(strconv.Itoa(rate), func(b *testing.B) {
			arrivedCh := make(chan struct{}, 1)
			all := loopback(b, 3, func(i int, s *Store) {
				s.Listen(func(c consistency.ServiceChanged) {
					if i == 1 && c.Service.Name == "probe" {
						arrivedCh <- struct{}{}
					}
				})
			})
			var latencies []time.Duration
			stop := make(chan struct{})
			done := make(chan struct{})
			go func() {
				defer close(done)
				if rate == 0 {
					return
				}
				ticker := time.NewTicker(10 * time.Millisecond)
				defer ticker.Stop()
				for n := 0; ; {
					select {
					case <-stop:
						return
					case <-ticker.C:
					}
					for range rate / 100 {
						n++
						err := all[n%3].Publish(b.Context(), consistency.Publication{
							Service: service(
								"busy" + strconv.Itoa(n%100),
							), Publisher: "b" + strconv.Itoa(n%20000), Instances: []*naming.Registration{host(n % 20000)},
						})
						if err != nil {
							b.Error(err)
						}
					}
				}
			}()
			n := 0
			for b.Loop() {
				n++
				b.StopTimer()
				<-time.After(10*time.Millisecond + rand.N(20*time.Millisecond)) // no rhythm that others share
				b.StartTimer()
				svc, conn := "probe", "c"+strconv.Itoa(n)
				begin := time.Now()
				all[0].register(b, svc, conn, host(n))
				<-arrivedCh
				latencies = append(latencies, time.Since(begin))
			}
			close(stop)
			<-done
			slices.Sort(latencies)
			b.ReportMetric(float64(latencies[len(latencies)/2].Microseconds()), "p50-µs")
			b.ReportMetric(float64(latencies[len(latencies)*99/100].Microseconds()), "p99-µs")
		})
	}
}

// loopback returns nodes over sockets that see each other.
func loopback(tb testing.TB, n int, before func(i int, s *Store)) []*storeNode {
	tb.Helper()
	var all []*storeNode
	var join []string
	for i := range n {
		name := "n" + strconv.Itoa(i+1)
		mc := fast(name, uint64(i+1))
		mc.Join = join
		m, err := NewMembers(mc, problem.NewReporter(nil))
		require.NoError(tb, err)
		s, err := New(Config{Node: name, Boot: mc.Self.Boot, Members: m}, problem.NewReporter(nil))
		require.NoError(tb, err)
		before(i, s)
		tb.Cleanup(func() {
			require.NoError(tb, s.Close())
			require.NoError(tb, m.Close())
		})
		require.NoError(tb, m.Start())
		require.NoError(tb, s.Start(NoClients{}))
		join = append(join, m.Self().gossip())
		all = append(all, &storeNode{Store: s, node: &node{Members: m}})
	}
	for _, r := range all {
		require.Eventually(tb, func() bool { return len(r.node.Alive()) == n && r.Ready() == nil }, soon, time.Millisecond)
	}
	return all
}

// BenchmarkCluster_Join is the time from the start of a node until it is ready and
// has what two others have, over loopback.
func BenchmarkCluster_Join(b *testing.B) {
	for _, count := range []int{50_000, 200_000} {
		b.Run(strconv.Itoa(count), func(b *testing.B) {
			all := loopback(b, 2, func(int, *Store) {})
			for n := range count {
				require.NoError(b, all[n%2].Publish(b.Context(), publication(n)))
			}
			for _, r := range all {
				require.Eventually(b, func() bool { _, n := r.Counts(); return n == count }, soon, time.Millisecond)
			}
			boot := uint64(100)
			for b.Loop() {
				b.StopTimer()
				boot++
				mc := fast("n3", boot)
				for _, r := range all {
					mc.Join = append(mc.Join, r.node.Self().gossip())
				}
				m, err := NewMembers(mc, problem.NewReporter(nil))
				require.NoError(b, err)
				s, err := New(Config{Node: "n3", Boot: boot, Members: m}, problem.NewReporter(nil))
				require.NoError(b, err)
				b.StartTimer()
				begin := time.Now()
				require.NoError(b, m.Start())
				joined := time.Since(begin)
				require.NoError(b, s.Start(NoClients{}))
				require.Eventually(b, func() bool { return s.Ready() == nil }, soon, time.Millisecond)
				b.StopTimer()
				_, n := s.Counts()
				require.Equal(b, count, n)
				b.ReportMetric(float64(joined.Milliseconds()), "gossip-ms")
				require.NoError(b, s.Close())
				require.NoError(b, m.Close())
				b.StartTimer()
			}
		})
	}
}
