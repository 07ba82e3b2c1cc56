package command_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func TestServers_FirstIsDown_NextIsUsedWithOneWarning(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	live := n.HTTPAddr()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer proxy.Close()
	for why, first := range map[string]string{"(refused)": clitest.StoppedServer(), "(timeout)": clitest.SilentServer(t), "502": proxy.URL} {
		s := sh.Run("node", "list", "--server", first+", "+clitest.StoppedServer()+","+live)
		require.NoError(t, s.Err)
		require.Contains(t, s.Out, "ready")
		require.Contains(t, s.Notes, why)
		require.Equal(t, 1, strings.Count(s.Notes, "\n"), s.Notes)
	}
}

func TestServers_NoAnswer_NamesCauseAndNextStep(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	a, b := clitest.StoppedServer(), clitest.StoppedServer()
	require.EqualError(t, sh.Run("node", "list", "--server", a).Err,
		"no answer from "+a+" (refused). Is the node up? Name other nodes with --server HOST:PORT,HOST:PORT")
	sh = sh.With("ROLLCALL_SERVER", a+","+b)
	require.ErrorContains(t, sh.Run("node", "list").Err, b+" (refused). Are the nodes up? The address is from ROLLCALL_SERVER.")
	require.Equal(t, 2, sh.Run("node", "list", "--server", a+",").Code)
}

func TestServers_UnansweredWrite_IsNotRepeated(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	var writes atomic.Int32
	dying := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			writes.Add(1)
			panic(http.ErrAbortHandler)
		}
	})
	a, b := httptest.NewServer(dying), httptest.NewServer(dying)
	defer a.Close()
	defer b.Close()
	require.Error(t, sh.Run("node", "remove", "n3", "--server", a.URL+","+b.URL).Err)
	require.EqualValues(t, 1, writes.Load())
}

func TestServers_CommandForOneNode_NeverFailsOver(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Error("called", r.URL) }))
	defer other.Close()
	sh = sh.With("ROLLCALL_SERVER", clitest.StoppedServer()+","+other.URL)
	for line, code := range map[string]int{"node drain": 2, "node undrain": 2, "node leave": 2, "node get": 1, "healthcheck": 1, "snapshot save - --stale": 1} {
		require.Equal(t, code, sh.Run(strings.Fields(line)...).Code, line)
	}
}

func TestServers_DataFolder_LeadsToItsNode(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	n := clitest.StartWithoutUsers(t, func(cfg *server.Config) {
		if l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.2:0"); err == nil { // macOS has one loopback address
			cfg.Bind = "127.0.0.2"
			require.NoError(t, l.Close())
		}
	})
	require.Equal(t, n.HTTPAddr(), server.OperatorAddress(n.DataDir))
	sh.OK("context", "add", "far", "--server", clitest.StoppedServer())
	sh.OK("user", "list", "--data-dir", n.DataDir)

	ca := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(ca, []byte(sh.OK("ca", "--data-dir", n.DataDir)), 0o600))
	sh.OK("context", "add", "production", "--server", "https://n1:8848", "--ca", ca)
	sh.OK("context", "use", "production")
	require.NoError(t, os.Remove(ca)) // as between rollcall init and the installation
	sh.OK("user", "list", "--data-dir", n.DataDir)
}

func TestServers_MistypedDataDirectory_DoesNotLeadToTheContext(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	sh = sh.With("ROLLCALL_SERVER", "")
	sh.OK("context", "add", "production", "--server", n.HTTPAddr())
	for _, dir := range []string{t.TempDir(), "rehearsl", ""} {
		sh.Expect("namespace add test --data-dir="+dir, 1, "no running node")
	}
	sh.Expect("namespace add test --data-dir rehearsl --context production", 0, "created")
}

func TestNamespace_OfTheVariable_AppliesToServicesAndInstances(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.AddNamespaces("shop")
	sh.Expect("instance register db 127.0.0.1:1 --metadata in=public", 0, "")
	sh = sh.With("ROLLCALL_NAMESPACE", "shop")
	sh.Expect("instance register db 127.0.0.1:1 --metadata in=shop", 0, "")
	sh.Expect("instance list db -n shop -o wide", 0, "in=shop")
	sh.Expect("instance list db -o wide", 0, "in=shop")
	sh.Expect("service get db -o json", 0, `"shop"`)
	sh.Expect("instance drain 127.0.0.1 --dry-run --jq [.items[].namespace]|add", 0, "shop")
	for _, line := range []string{"service list", "explain 127.0.0.1", "audit", "events", "checks"} {
		require.NotContains(t, sh.Expect(line+" -o json", 0, ""), `"public"`, line)
	}
	sh.Expect("instance deregister db 127.0.0.1:1", 0, "")
	sh.Expect("instance list db -n public -o wide", 0, "in=public")

	sh = sh.With("ROLLCALL_NAMESPACE", "")
	require.Contains(t, sh.Run("instance", "list", "db").Notes, "ROLLCALL_NAMESPACE is empty")
}
