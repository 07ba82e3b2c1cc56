package instance_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin"
)

func TestWatch_NeedsOnlyHTTPAndReconnects(t *testing.T) {
	t.Parallel()
	sh, n := start(t)
	proxy := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.HTTPAddr()}))
	t.Cleanup(proxy.Close)
	watch := sh.Start("watch", "orders", "-o", "json", "--server", proxy.URL)
	read := 0
	next := func() string {
		clitest.Eventually(t, func() bool { return strings.Count(watch.Out(), "\n") > read })
		read++
		return strings.Split(watch.Out(), "\n")[read-1]
	}
	require.Contains(t, next(), `{"name":"orders","groupName":"DEFAULT_GROUP","clusters":"","hosts":[],`)
	provider := connectProvider(t, n, "orders")
	require.Contains(t, next(), `"ip":"127.0.0.1","port":80,"clusterName":"DEFAULT","weight":1,`+
		`"healthy":true,"enabled":true,"ephemeral":true,"metadata":{}`)
	proxy.CloseClientConnections()
	clitest.Eventually(t, func() bool { return strings.Contains(watch.Notes(), "reconnecting") })
	require.NoError(t, provider.Close())
	require.Contains(t, next(), `"hosts":[]`)
	r := watch.Stop()
	require.ErrorIs(t, r.Err, context.Canceled)
	require.Equal(t, read, strings.Count(r.Out, "\n"))
	require.Equal(t, 1, strings.Count(r.Notes, "\n"), r.Notes)
}

func TestWatch_ServerWithoutAStreamIsRecognized(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusOK, http.StatusForbidden, http.StatusNotFound} {
		other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "<html>", status) }))
		cl, err := admin.New(other.URL, "", "test")
		require.NoError(t, err)
		for _, err = range cl.Stream(t.Context(), "nodes") {
			require.Error(t, err)
		}
		require.ErrorIs(t, err, admin.ErrNotRollcall)
		other.Close()
	}
}
