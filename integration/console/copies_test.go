package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/integration"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
)

func TestService_ShowsCopiesAndALinkThatHasGone(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Name: "orders"}, "")
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.App, cfg.Labels = []string{n.Addr()}, copies.App, map[string]string{copies.FromLabel: "nacos1:8848,nacos2:8848"}
	link, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	i := naming.NewInstance("127.0.0.1", 8081)
	i.ID = "8081" + naming.CopySuffix
	require.NoError(t, link.RegisterBatch(t.Context(), naming.ServiceKey{Name: "orders"}, []naming.Instance{i}))

	b := open(t, n, "service?name=orders")
	b.sees("Remote copy", "nacos1:8848, nacos2:8848")
	b.check("service-copies")
	b.visit("service?name=orders&address=127.0.0.1:8081")
	b.sees("Copy from nacos1:8848,nacos2:8848", "Drain or change it where it is registered")
	require.False(t, b.offers("Drain"))
	b.check("service-copy")

	require.NoError(t, link.Close())
	b.visit("overview")
	b.sees("A link to another registry has gone", "rollcall link nacos1:8848,nacos2:8848")
	b.check("overview-link-gone")
}
