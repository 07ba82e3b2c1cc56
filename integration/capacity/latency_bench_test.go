//go:build linux && !race

package capacity

import (
	"crypto/rand"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// BenchmarkLatency measures publications and a failover for several round trips between the nodes. Run it with
// -benchtime 1x.
func BenchmarkLatency(b *testing.B) {
	for _, ms := range []int{0, 10, 30, 100, 200} {
		roundTrip := time.Duration(ms) * time.Millisecond
		b.Run(roundTrip.String(), func(b *testing.B) { withLatency(b, roundTrip) })
	}
}

func withLatency(b *testing.B, roundTrip time.Duration) {
	b.Helper()
	network := StartNetwork(b)
	c := StartCluster(b, 3, network.On())
	for _, n := range c.Nodes {
		network.Rule(b, n, "-A OUTPUT -d "+network.Address(TestHost)+" -j ACCEPT") // the client is near each node
		network.Delay(b, n, roundTrip/2, 1)
	}
	publish := func(n *Node) bool {
		r, err := n.TryRaw(http.MethodPost, "/nacos/v1/cs/configs", "dataId=a&group=g&content="+rand.Text(), "")
		return err == nil && r.Status == http.StatusOK
	}
	leader := c.Leader()
	follower := c.Nodes[(slices.Index(c.Nodes, leader)+1)%3]
	for unit, n := range map[string]*Node{"ms-at-leader": leader, "ms-at-follower": follower} {
		var times []time.Duration
		for range 21 {
			began := time.Now()
			require.True(b, publish(n))
			times = append(times, time.Since(began))
		}
		slices.Sort(times)
		b.ReportMetric(float64(times[len(times)/2].Milliseconds()), unit)
	}
	require.Same(b, leader, c.Leader())
	leader.Kill(b)
	killed := time.Now()
	require.Eventually(b, func() bool { return publish(follower) }, time.Minute, 10*time.Millisecond)
	b.ReportMetric(time.Since(killed).Seconds(), "s-failover")
	b.ReportMetric(0, "ns/op")
}
