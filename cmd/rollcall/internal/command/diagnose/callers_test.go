package diagnose_test

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/naming"
)

// connectProvider starts an SDK that provides one service and subscribes to others.
func connectProvider(t *testing.T, n *clitest.Node, provides string, uses ...string) {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Token = []string{n.HTTPAddr()}, n.Token
	cfg.GRPCOffset = int(netip.MustParseAddrPort(n.GRPCAddr()).Port()) - int(netip.MustParseAddrPort(n.HTTPAddr()).Port())
	ctx, cancel := context.WithTimeout(t.Context(), clitest.Deadline)
	defer cancel()
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Register(ctx, naming.ServiceKey{Name: provides}, naming.NewInstance("127.0.0.1", 80)))
	for _, name := range uses {
		_, err := c.SubscribeChan(t.Context(), naming.ServiceKey{Name: name}, naming.Filter{})
		require.NoError(t, err)
	}
}

func TestCallers_CommandsShowSubscribersClientsAndTheGraph(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	connectProvider(t, n, "orders", "stock")
	connectProvider(t, n, "web", "orders")
	shows := func(want string, args ...string) (out string) {
		clitest.Eventually(t, func() bool {
			r := sh.Run(args...)
			out = r.Out
			return r.Err == nil && strings.Contains(strings.Join(strings.Fields(out), " "), want)
		}, args)
		return out
	}
	shows("current grpc all", "subscribers", "orders", "-o", "wide")
	shows("1 of 1 subscribers have 127.0.0.1:80", "subscribers", "orders", "--holding", "127.0.0.1:80")
	shows("CLIENTS web service 1/1 orders 1 CALLEE KIND HEALTHY CALLED BY CLIENTS stock service 0/0 orders 1", "graph", "orders")
	shows("orders service 1/1 stock 1 web service 1/1 orders 1", "graph", "stock", "--depth", "2")
	id := strings.TrimSpace(shows("_", "subscribers", "orders", "-o", "name"))
	shows("1 1 current", "clients", "--search", id)
	shows(id+" 127.0.0.1 web ", "clients", "--search", "web")
	shows("web public 127.0.0.1:80 SUBSCRIBES NAMESPACE CLUSTERS LIST orders public all current", "clients", id)

	for want, args := range map[string][]string{
		"did you mean orders": {"subscribers", "order"}, "did you mean web": {"graph", "wep"},
		"there is no node": {"clients", "--node", "n9"}, "from 1 to 3": {"graph", "web", "--depth", "4"},
		"IP:PORT": {"subscribers", "web", "--holding", "a/b"},
	} {
		require.ErrorContains(t, sh.Run(args...).Err, want)
	}
}

func TestCommands_SayWhatAUserMayNotSee(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	connectProvider(t, n, "orders")
	connectProvider(t, n, "web", "orders")
	as := func(name, role string) clitest.Shell {
		require.NoError(t, n.Admin.AddUser(t.Context(), name, "", "", []string{role}, true))
		token, err := n.Admin.AddSecret(t.Context(), name)
		require.NoError(t, err)
		return sh.With("ROLLCALL_TOKEN", token)
	}
	sh.OK("role", "allow", "team", "r", "public:*:naming/orders")
	sh.OK("role", "allow", "typo", "r", "public:*:naming/ordres")
	team, typo, monitor := as("anna", "team"), as("ben", "typo"), as("prometheus", "monitor")

	require.NotContains(t, team.Expect("subscribers orders", 0, "1 subscriber\n"), "127.0.0.1")
	team.Expect("subscribers orders -o name", 1, "identified only to users who may write")
	team.Expect("graph orders", 0, "(hidden)")
	require.NotContains(t, team.Expect("status", 0, "0 problems in what you may see (1 service, 0 configurations)"), "NODE")
	team.Expect("status --wait 1m", 1, "role monitor")
	typo.Expect("status", 1, "nothing was checked")
	typo.Expect("service list", 0, "only what you may see")
	typo.Expect("events", 0, "only what you may see")
	monitor.Expect("audit", 0, "only what you may see")
	monitor.Expect("audit --kind user", 1, "permission")
}
