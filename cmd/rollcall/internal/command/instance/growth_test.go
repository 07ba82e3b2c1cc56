package instance_test

import (
	"fmt"
	"net/netip"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// registerMany registers instances over one gRPC connection, and returns the function that deregisters them.
func registerMany(t *testing.T, n *clitest.Node, svc naming.ServiceKey, count int) (deregister func()) {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Token, cfg.Namespace = []string{n.HTTPAddr()}, n.Token, svc.Namespace
	cfg.GRPCOffset = int(netip.MustParseAddrPort(n.GRPCAddr()).Port()) - int(netip.MustParseAddrPort(n.HTTPAddr()).Port())
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	all := make([]naming.Instance, count)
	for k := range all {
		all[k] = naming.NewInstance(fmt.Sprintf("127.1.%d.%d", k/250, k%250+1), 80)
		all[k].Enabled, all[k].Healthy = k%7 != 1, k%7 != 2
	}
	require.NoError(t, c.RegisterBatch(t.Context(), svc, all))
	return func() { require.NoError(t, c.RegisterBatch(t.Context(), svc, all[:1])) }
}

// The node runs in this process, so the count has the allocations of both sides. The test must not be parallel.
func TestLists_CostNoMoreForEachRowOfALargeService(t *testing.T) {
	if testing.Short() {
		t.Skip("with the race detector, the pages outlast the time for which a node keeps their result")
	}
	sh, n := clitest.Start(t)
	perRow := func(command string, rows int) float64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		out := sh.OK(strings.Fields(command)...)
		runtime.ReadMemStats(&after)
		require.InDelta(t, rows, strings.Count(out, "\n"), 2, command)
		return float64(after.Mallocs-before.Mallocs) / float64(rows)
	}
	cost := func(rows int) (list, explain float64) {
		name := fmt.Sprint("s", rows)
		deregister := registerMany(t, n, naming.ServiceKey{Namespace: naming.DefaultNamespace, Name: name}, rows)
		sh.Run("status") // waits for the history of the registrations
		list = perRow("instance list "+name, rows)
		deregister()
		clitest.Eventually(t, func() bool {
			page, err := n.Admin.Call(t.Context(), endpoint.ListEvents,
				api.EventQuery{ServiceName: api.ServiceName{Service: name}, Kind: string(api.EventReplaced)}, nil)
			return err == nil && page.Total == rows-1
		})
		return list, perRow("explain "+name, rows)
	}
	smallList, smallExplain := cost(1000)
	largeList, largeExplain := cost(8000)
	require.Less(t, largeList, 1.15*smallList, "instance list")
	require.Less(t, largeExplain, 1.15*smallExplain, "explain")
}

func TestList_AllNamespacesEqualsTheListsOfTheirServices(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	services := []naming.ServiceKey{
		{Namespace: "a", Group: "g", Name: "fills-a-page"},
		{Namespace: "a", Group: "g", Name: "spans-pages"},
		{Namespace: "a", Group: "h", Name: "protected"},
		{Namespace: "b", Group: "g", Name: "small"},
	}
	for k, count := range []int{api.MaxPageSize, api.MaxPageSize + 100, 3, 3} {
		registerMany(t, n, services[k], count)
	}
	sh.OK("instance", "set", "h@@protected", "127.1.0.1:80", "-n", "a", "--enabled=false")
	sh.OK("service", "set", "h@@protected", "-n", "a", "--protect-threshold", "0.5")
	type listing struct{ Instances []api.Instance }
	for _, filter := range []string{"", "--healthy", "--state disabled"} {
		var want []api.Instance
		for _, s := range services {
			want = append(want, clitest.JSON[listing](sh, fmt.Sprintf("instance list %s -n %s %s", s.Grouped(), s.Namespace, filter)).Instances...)
		}
		require.Equal(t, want, clitest.JSON[listing](sh, "instance list -A "+filter).Instances, filter)
	}
	require.Len(t, clitest.JSON[listing](sh, "instance list -A --group h").Instances, 3)
}
