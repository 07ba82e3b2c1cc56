package command_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// startNacosLike starts a server that accepts every request below /nacos, and has nothing else, as Nacos does.
func startNacosLike(t *testing.T) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.HasPrefix(r.URL.Path, "/nacos/"):
			w.WriteHeader(http.StatusNotFound)
			_, _ = fmt.Fprint(w, "<!doctype html><title>HTTP Status 404 – Not Found</title>")
		case r.Method != http.MethodGet:
			t.Errorf("a command has written to Nacos: %s %s", r.Method, r.URL)
		default:
			_, _ = fmt.Fprint(w, `{"count":1,"doms":["orders"],"serviceList":[{"name":"orders"}],"data":"a: 1"}`)
		}
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func TestCommands_AtNacos_FailWithOneError(t *testing.T) {
	t.Parallel()
	nacos, files, out := startNacosLike(t), t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(files, "a.yaml"), []byte("a: 1"), 0o600))
	other := clitest.StoppedServer()
	sh := clitest.New(t).With("ROLLCALL_SERVER", nacos).Input("a: 1")
	for _, line := range []string{
		"status", "healthcheck", "node list", "node get", "node compare", "node drain", "node remove n1 --yes", "ca",
		"switch list", "switch set check false", "snapshot save " + filepath.Join(out, "saved"), "webhook list",
		"namespace list", "namespace add shop", "service get orders", "service set orders --create", "checks",
		"instance list orders", "instance list -A", "instance register orders 127.0.0.1:80",
		"instance deregister orders 127.0.0.1:80", "instance drain orders 127.0.0.1:80",
		"instance set orders 127.0.0.1:80 --weight 2",
		"explain orders", "events", "audit", "clients", "subscribers orders", "graph orders",
		"whoami", "user list", "user remove anna --yes", "role list", "role revoke shop r a:*:*", "token list",
		"auth report",
		"appconfig list", "appconfig get a", "appconfig get a --number 1", "appconfig set a", "appconfig set a --wait",
		"appconfig edit a", "appconfig remove a", "appconfig history a", "appconfig history a -o json",
		"appconfig rollback a", "appconfig search x", "appconfig listeners a", "appconfig gray list",
		"appconfig gray set a --tag b", "appconfig gray set a --percent 10", "appconfig undo",
		"appconfig export " + filepath.Join(out, "export"), "appconfig apply " + files, "appconfig diff " + files,
		"proposal list", "proposal approve p1",
		"appconfig import " + other, "link " + other, "migrate --from " + other,
	} {
		t.Run(line, func(t *testing.T) {
			r := sh.For(t).Run(strings.Fields(line)...)
			require.ErrorContains(t, r.Err, nacos+" is not a Rollcall node, or a proxy does not forward the request")
			require.ErrorContains(t, r.Err, "Name a Rollcall node with --server")
			require.Equal(t, 1, strings.Count(r.Err.Error(), "is not a Rollcall node"), r.Err)
			require.Equal(t, 1, r.Code)
			require.Empty(t, r.Out+r.Notes)
		})
	}
	sh.Expect("service list", 0, "orders")
}

func TestCommands_AtAServerThatAcceptsEverything_ReportNoSuccess(t *testing.T) {
	t.Parallel()
	for _, answer := range []string{`{"code":0,"message":"success","data":null}`, "{}", "ok", "", "<html></html>"} {
		gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, answer) }))
		t.Cleanup(gateway.Close)
		sh := clitest.New(t).With("ROLLCALL_SERVER", gateway.URL).Input("a: 1")
		for _, line := range []string{
			"status", "healthcheck", "node list", "node drain", "user remove anna --yes", "namespace add shop",
			"instance register orders 127.0.0.1:80", "instance deregister orders 127.0.0.1:80", "appconfig get a", "appconfig set a",
		} {
			r := sh.Run(strings.Fields(line)...)
			require.ErrorContains(t, r.Err, "is not a Rollcall node", "%s: %q", line, answer)
			require.Empty(t, r.Out, line)
		}
		for _, line := range []string{"service list", "login anna --password-file -"} { // they work with Nacos too
			sh.Expect(line, 1, "check the port and the context path")
		}
	}
}

func TestCommands_OtherFailures_DoNotDenyTheNode(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "<html>Bad Gateway</html>", http.StatusBadGateway)
	}))
	t.Cleanup(proxy.Close)
	for _, line := range []string{
		"service get nosuch", "appconfig get nosuch", "node remove nosuch --yes", "user remove nosuch --yes",
		"status --server " + proxy.URL, "appconfig get a --server " + proxy.URL,
	} {
		require.NotContains(t, sh.Expect(line, 1, ""), "Rollcall node", line)
	}
}
