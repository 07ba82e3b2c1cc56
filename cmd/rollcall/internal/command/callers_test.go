package command

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/naming"
)

// connectProvider starts an SDK that provides one service and subscribes to others.
func connectProvider(t *testing.T, address, provides string, uses ...string) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers = []string{address}
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Register(t.Context(), naming.ServiceKey{Name: provides}, naming.NewInstance("127.0.0.1", 80)))
	for _, name := range uses {
		_, err := c.SubscribeChan(t.Context(), naming.ServiceKey{Name: name}, naming.Filter{})
		require.NoError(t, err)
	}
	return c
}

func TestCallers_CommandsShowSubscribersClientsAndTheGraph(t *testing.T) {
	address := clienttest.Start(t).Addr()
	connectProvider(t, address, "orders", "stock")
	connectProvider(t, address, "web", "orders")
	shows := func(want string, args ...string) (out string) {
		require.Eventually(t, func() bool {
			var err error
			out, err = run(t, append(args, "--server", address)...)
			return err == nil && strings.Contains(strings.Join(strings.Fields(out), " "), want)
		}, 20*time.Second, 10*time.Millisecond, args)
		return out
	}
	shows("current grpc all", "subscribers", "orders", "-o", "wide")
	shows("1 of 1 subscribers have 127.0.0.1:80", "subscribers", "orders", "--holding", "127.0.0.1:80")
	shows("CLIENTS web service 1/1 orders 1 CALLEE KIND HEALTHY CALLED BY CLIENTS stock service 0/0 orders 1", "graph", "orders")
	shows("orders service 1/1 stock 1 web service 1/1 orders 1", "graph", "stock", "--depth", "2")
	id := strings.TrimSpace(shows("_", "subscribers", "orders", "-o", "name"))
	shows("1 1 current", "clients", "--search", id)
	shows("web public 127.0.0.1:80 SUBSCRIBES NAMESPACE CLUSTERS LIST orders public all current", "clients", id)

	for want, args := range map[string][]string{
		"did you mean orders": {"subscribers", "order"}, "did you mean web": {"graph", "wep"}, "there is no node": {"clients", "--node", "n9"},
		"from 1 to 3": {"graph", "web", "--depth", "4"}, "IP:PORT": {"subscribers", "web", "--holding", "a/b"},
	} {
		_, err := run(t, append(args, "--server", address)...)
		require.ErrorContains(t, err, want)
	}
}

func TestWatch_NeedsOnlyHTTPAndReconnects(t *testing.T) {
	address := clienttest.Start(t).Addr()
	proxy := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address}))
	defer proxy.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	r, w := io.Pipe()
	root := newRoot()
	root.SetOut(w)
	root.SetErr(w)
	root.SetArgs([]string{"watch", "orders", "-o", "json", "--server", proxy.URL})
	go func() { _ = w.CloseWithError(root.ExecuteContext(ctx)) }()
	lines := bufio.NewScanner(r)
	next := func() string {
		require.True(t, lines.Scan(), lines.Err())
		return lines.Text()
	}
	require.Contains(t, next(), `{"name":"orders","groupName":"DEFAULT_GROUP","clusters":"","hosts":[],`)
	provider := connectProvider(t, address, "orders")
	require.Contains(t, next(), `"ip":"127.0.0.1","port":80,"clusterName":"DEFAULT","weight":1,"healthy":true,"enabled":true,"ephemeral":true,"metadata":{}`)
	proxy.CloseClientConnections()
	require.Contains(t, next(), "reconnecting")
	require.NoError(t, provider.Close())
	require.Contains(t, next(), `"hosts":[]`)
	cancel()
	require.False(t, lines.Scan())
	require.ErrorIs(t, lines.Err(), context.Canceled)
}

func TestWatch_ServerWithoutAStreamIsRecognized(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusForbidden, http.StatusNotFound} {
		old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "<html>", status) }))
		admin, err := client.NewAdmin(old.URL, "", "test")
		require.NoError(t, err)
		for _, err = range admin.Stream(t.Context(), "nodes") {
			require.Error(t, err)
		}
		require.ErrorIs(t, err, client.ErrNoStream)
		old.Close()
	}
}
