package instance_test

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
)

// connectLink starts an SDK that acts as a link: it subscribes to orders and pay, and has a copy in orders.
func connectLink(t *testing.T, n *clitest.Node) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Token = []string{n.HTTPAddr()}, n.Token
	cfg.GRPCOffset = int(netip.MustParseAddrPort(n.GRPCAddr()).Port()) - int(netip.MustParseAddrPort(n.HTTPAddr()).Port())
	cfg.App, cfg.Labels = copies.App, map[string]string{copies.FromLabel: "nacos1:8848"}
	link, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, link.Close()) })
	subscribe(t, link, "orders")
	subscribe(t, link, "pay")
	i := naming.NewInstance("127.0.0.1", 81)
	i.ID = "81" + naming.CopySuffix
	require.NoError(t, link.RegisterBatch(t.Context(), naming.ServiceKey{Name: "orders"}, []naming.Instance{i}))
	return link
}

func subscribe(t *testing.T, c *client.Client, service string) {
	t.Helper()
	_, err := c.Subscribe(t.Context(), naming.ServiceKey{Name: service}, naming.Filter{}, func(client.Change) {})
	require.NoError(t, err)
}

func TestCopies_AreShownWithTheirOrigin_AndCannotBeDrained(t *testing.T) {
	t.Parallel()
	sh, n := start(t)
	connectLink(t, n)
	connectLink(t, n)
	connectProvider(t, n, "orders")
	sh.Expect("instance list orders", 0, "copy from nacos1:8848")
	require.False(t, instanceOf(t, sh, "orders 127.0.0.1:80").Copy)
	explained := sh.Expect("explain orders 127.0.0.1:81", 0, "a copy of an instance at another registry (nacos1:8848)")
	require.NotContains(t, explained, "hides", "a second link is normal")
	require.Empty(t, clitest.JSON[api.Graph](sh, "graph orders").Callers)

	sh.Expect("instance drain orders 127.0.0.1:81", 1, "is a copy of an instance that is registered at nacos1:8848; drain or disable")
	sh.Expect("instance drain 127.0.0.1 --dry-run", 1, "copies from another registry were left out (1)")
	require.True(t, instanceOf(t, sh, "orders 127.0.0.1:80").InTraffic)
	sh.Expect("instance drain 127.0.0.1 --wait=0", 1, "copies from another registry were left out (1)")
	require.False(t, instanceOf(t, sh, "orders 127.0.0.1:80").InTraffic)
	require.True(t, instanceOf(t, sh, "orders 127.0.0.1:81").InTraffic)
}

func TestCopies_StatusReportsALinkThatWasStoppedTooEarly(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	link := connectLink(t, n)
	subscribe(t, connectProvider(t, n, "orders"), "orders")
	require.NoError(t, connectProvider(t, n, "pay").Close())
	sh.OK("status") // pay has no instance, but a link is no caller
	sh.Expect("instance list orders", 0, "copy from")

	require.NoError(t, link.Close())
	clitest.Eventually(t, func() bool { return !strings.Contains(sh.OK("instance", "list", "orders"), "copy from") })
	sh.Expect("status", 1, "the link from nacos1:8848 has been gone")
	sh.Expect("status", 1, "callers lack 1 copied instance of 1 service: orders")

	link = connectLink(t, n)
	sh.OK("status")
	require.NoError(t, link.RegisterBatch(t.Context(), naming.ServiceKey{Name: "orders"}, nil))
	require.NoError(t, link.Close())
	sh.OK("status") // the link had no copy left
}
