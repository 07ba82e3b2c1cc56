package command_test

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
	"rollcall/server"
)

func TestServerFlag_WithContextPath(t *testing.T) {
	t.Parallel()
	for context, written := range map[string]string{"/": "/.", "/registry": "/registry", "/a/b": "/a/b/"} {
		sh, n := clitest.Start(t, func(cfg *server.Config) { cfg.ContextPath = context })
		at := n.HTTPAddr()
		for _, path := range []string{"", "/", written} {
			sh.Expect("healthcheck --server "+at+path, 0, "")
			sh.Expect("instance register orders 127.0.0.9:80 --server "+at+path, 0, "")
			sh.Expect("instance list orders --server "+at+path, 0, "127.0.0.9")
		}
	}
}

// The proxy stands for a server that has nothing below /nacos.
func TestAdmin_RootContextPath(t *testing.T) {
	t.Parallel()
	_, n := clitest.Start(t, func(cfg *server.Config) { cfg.ContextPath = "/" })
	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.HTTPAddr()})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/nacos") {
			http.NotFound(w, r)
			return
		}
		node.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	services := func(ctx context.Context, at string) error {
		admin, err := admin.New(at, n.Token, "test")
		require.NoError(t, err)
		_, _, err = admin.Services(ctx, "public", "DEFAULT_GROUP", 1, 10)
		return err
	}
	require.NoError(t, services(t.Context(), proxy.URL+"/."))
	require.ErrorContains(t, services(t.Context(), proxy.URL+"/"), "context path")
}
