package appconfig_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestAppConfig_ManyConfigurations_NeedFewRequests(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	sh.AddNamespaces("other")
	var requests, imports atomic.Int64
	var lacksContents atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.HTTPAddr()})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if strings.HasSuffix(r.URL.Path, "/configs/import") {
			imports.Add(1)
		}
		if strings.HasSuffix(r.URL.Path, "/configs/contents") && lacksContents.Load() {
			http.NotFound(w, r)
			return
		}
		r.RemoteAddr = "" // so that the proxy does not name the caller
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	run := func(code int, args ...string) string {
		requests.Store(0)
		return exits(t, sh, code, append(args, "--server", server.URL)...).Out
	}
	files := func(content string) string {
		var pairs []string
		for n := range 120 {
			pairs = append(pairs, fmt.Sprint("G/", n), fmt.Sprintln(content, n))
		}
		return configDir(t, pairs...)
	}

	run(0, "apply", files("old"))
	require.EqualValues(t, 1, imports.Load())
	export := filepath.Join(t.TempDir(), "export")
	run(0, "export", export)
	run(0, "apply", files("new"), "-n", "other")
	run(0, "apply", files("new"))
	run(0, "apply", export, "-n", "other", "--from-namespace", "public", "--force-conflicts") // of another source

	for _, args := range [][]string{{"diff", export}, {"diff", "-n", "other", "--to-namespace", "public"}} {
		lacksContents.Store(false)
		diff := run(3, args...)
		require.Contains(t, diff, "old 119\n")
		require.Contains(t, diff, "new 119\n")
		require.Less(t, requests.Load(), int64(20), args)
		lacksContents.Store(true)
		require.Equal(t, diff, run(3, args...))
	}
}
