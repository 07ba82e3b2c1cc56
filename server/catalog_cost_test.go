package server

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// crowdedNode is a node with many services of one instance, which come and go.
type crowdedNode struct {
	*Node
	tb          testing.TB
	first, next int // the range of the numbers of its services
}

func newCrowdedNode(tb testing.TB) *crowdedNode {
	tb.Helper()
	cfg := DefaultConfig()
	cfg.Auth, cfg.DataDir, cfg.Bind, cfg.Port = "observe", tb.TempDir(), "127.0.0.1", 0
	cfg.Limit = Limits{}
	n, err := New(cfg, "test", problem.NewReporter(nil))
	require.NoError(tb, err)
	tb.Cleanup(func() { require.NoError(tb, n.Close()) })
	require.NoError(tb, n.Start())
	require.Eventually(tb, func() bool { return n.Ready() == nil }, time.Minute, time.Millisecond)
	tb.Cleanup(http.DefaultClient.CloseIdleConnections)
	return &crowdedNode{Node: n, tb: tb}
}

func crowdedService(n int) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "crowd-" + strconv.Itoa(n)}
}

func (c *crowdedNode) growTo(services int) {
	for ; c.next-c.first < services; c.next++ {
		require.NoError(c.tb, c.registry.RegisterAddress(c.tb.Context(), crowdedService(c.next), member(c.next, 0)))
	}
}

// turnOver replaces the oldest service by a new one.
func (c *crowdedNode) turnOver() {
	c.growTo(c.next - c.first + 1)
	require.NoError(c.tb, c.registry.DeregisterAddress(c.tb.Context(), crowdedService(c.first), true, member(c.first, 0).Key()))
	c.first++
}

// firstPages returns a call for the first page of each list, the overview, and a scrape.
func (c *crowdedNode) firstPages() map[string]func() {
	calls := map[string]func(){"gRPC services": func() { // the call behind ServiceListRequest
		names, _, err := c.registry.ServicePage(naming.DefaultNamespace, naming.DefaultGroup, "", 1, 20, naming.AllVisible())
		require.NoError(c.tb, err)
		require.Len(c.tb, names, 20)
	}}
	for name, path := range map[string]string{
		"v1 services":           "/nacos/v1/ns/service/list?pageNo=1&pageSize=20",
		"v2 services":           "/nacos/v2/ns/service/list",
		"v3 services":           "/nacos/v3/admin/ns/service/list?pageSize=20",
		"v1 catalog":            "/nacos/v1/ns/catalog/services?pageNo=1&pageSize=20",
		"v1 catalog, not empty": "/nacos/v1/ns/catalog/services?pageNo=1&pageSize=20&hasIpCount=true",
		"v1 namespaces":         "/nacos/v1/console/namespaces",
		"v1 metrics":            "/nacos/v1/ns/operator/metrics?onlyStatus=false",
		"services":              "/rollcall/v1/services",
		"services, failing":     "/rollcall/v1/services?sort=failing",
		"namespaces":            "/rollcall/v1/namespaces",
		"overview":              "/rollcall/v1/overview",
		"scrape":                "/metrics",
	} {
		calls[name] = func() {
			request, err := http.NewRequestWithContext(c.tb.Context(), http.MethodGet, "http://"+c.HTTPAddr()+path, http.NoBody)
			require.NoError(c.tb, err)
			request.Header.Set("Accept-Encoding", "identity") // pooled compressors would blur the allocations
			answer, err := http.DefaultClient.Do(request)
			require.NoError(c.tb, err)
			defer answer.Body.Close()
			_, err = io.Copy(io.Discard, answer.Body)
			require.NoError(c.tb, err)
			require.Equal(c.tb, http.StatusOK, answer.StatusCode, path)
		}
	}
	return calls
}

// leastAllocated returns the fewest bytes that a call allocates after a service was replaced.
func (c *crowdedNode) leastAllocated(call func()) uint64 {
	least := ^uint64(0)
	for range 5 {
		var before, after runtime.MemStats
		c.turnOver()
		runtime.ReadMemStats(&before)
		call()
		runtime.ReadMemStats(&after)
		least = min(least, after.TotalAlloc-before.TotalAlloc)
	}
	return least
}

func TestFirstPages_ManyServicesComeAndGo_AllocateNoMore(t *testing.T) {
	c, few := newCrowdedNode(t), make(map[string]uint64)
	c.growTo(500)
	for name, call := range c.firstPages() {
		few[name] = c.leastAllocated(call)
	}
	c.growTo(10_000)
	for name, call := range c.firstPages() {
		// The count is that of the process. Background work, such as recording the new services as
		// events, only adds to it: measure until a sample has none.
		many := c.leastAllocated(call)
		for deadline := time.Now().Add(nodeWait); many > 2*few[name] && time.Now().Before(deadline); {
			many = c.leastAllocated(call)
		}
		require.LessOrEqual(t, many, 2*few[name], "bytes of %s with 10,000 services; %d with 500", name, few[name])
	}
}

// MeasureFirstPages is the body of BenchmarkFirstPages, which has the gRPC client of the external tests.
// The two nodes take turns, and a service is replaced before each call.
func MeasureFirstPages(b *testing.B, subscribe func(b *testing.B, address string, services []string)) {
	b.Helper()
	nodes := [...]*crowdedNode{newCrowdedNode(b), newCrowdedNode(b)}
	nodes[0].growTo(10_000)
	nodes[1].growTo(100_000)
	for _, c := range nodes {
		names := make([]string, c.next)
		for n := range names {
			names[n] = crowdedService(n).Name
		}
		subscribe(b, c.GRPCAddr(), names)
		require.Equal(b, len(names), c.registry.Counts().Subscriptions)
		require.Equal(b, len(names), c.registry.Counts().Services)
	}
	calls := [...]map[string]func(){nodes[0].firstPages(), nodes[1].firstPages()}
	for _, name := range slices.Sorted(maps.Keys(calls[0])) {
		b.Run(name, func(b *testing.B) {
			var took [len(nodes)][]time.Duration
			for b.Loop() {
				for n, c := range nodes {
					c.turnOver()
					began := time.Now()
					calls[n][name]()
					took[n] = append(took[n], time.Since(began))
				}
			}
			var medians [len(nodes)]float64
			for n, c := range nodes {
				slices.Sort(took[n])
				medians[n] = float64(took[n][len(took[n])/2]) / float64(time.Microsecond)
				b.ReportMetric(medians[n], fmt.Sprintf("µs-at-%d", c.next-c.first))
			}
			b.ReportMetric(medians[1]/medians[0], "ratio")
		})
	}
}
