package probe

import (
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	healthserver "google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"rollcall/naming"
)

func anywhere(netip.AddrPort, string) error { return nil }

// probing returns a function that probes host:port, with room for one idle connection.
func probing(t *testing.T) func(address string, checker naming.Checker, timeout time.Duration) Result {
	t.Helper()
	p := New(anywhere, 1)
	t.Cleanup(p.Close)
	return func(address string, checker naming.Checker, timeout time.Duration) Result {
		host, text, err := net.SplitHostPort(address)
		require.NoError(t, err)
		port, err := strconv.Atoi(text)
		require.NoError(t, err)
		checker.Timeout = timeout
		return p.Probe(Endpoint{host, uint16(port), SettingsOf(checker)})
	}
}

// probed probes host:port three times, so that a kept connection is used too. All results must agree.
func probed(t *testing.T, address string, checker naming.Checker) Result {
	t.Helper()
	probe := probing(t)
	r := probe(address, checker, 5*time.Second)
	for range 2 {
		require.Equal(t, r.Class, probe(address, checker, 5*time.Second).Class)
	}
	return r
}

// closed returns an address where nothing listens.
func closed(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	return l.Addr().String()
}

func TestProbe_TCP(t *testing.T) {
	plain, secure := httptest.NewServer(http.NotFoundHandler()), httptest.NewTLSServer(http.NotFoundHandler())
	defer plain.Close()
	defer secure.Close()
	tcp := naming.Checker{Type: naming.CheckTCP}
	require.Equal(t, Result{Class: Passed}, probed(t, plain.Listener.Addr().String(), tcp))
	require.Equal(t, Result{Class: Failed, Text: "connection refused"}, probed(t, closed(t), tcp))
	tcp.TLS = true
	require.Equal(t, Passed, probed(t, secure.Listener.Addr().String(), tcp).Class)
	require.Equal(t, Degraded, probed(t, plain.Listener.Addr().String(), tcp).Class)
	tcp.Verify = true
	require.Equal(t, Degraded, probed(t, secure.Listener.Addr().String(), tcp).Class, "an unknown authority")
}

func TestProbe_HTTP(t *testing.T) {
	var last atomic.Pointer[http.Request]
	serve := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		last.Store(r.Clone(r.Context()))
		code, _ := strconv.Atoi(r.URL.Query().Get("code"))
		w.Header().Set("Location", "/ping?code=200")
		w.WriteHeader(code)
	})
	plain, secure := httptest.NewServer(serve), httptest.NewTLSServer(serve)
	defer plain.Close()
	defer secure.Close()
	for code, class := range map[int]Class{200: Passed, 204: Failed, 404: Failed, 302: Degraded, 408: Degraded, 429: Degraded, 503: Degraded} {
		c := naming.Checker{Type: naming.CheckHTTP, Path: "ping?code=" + strconv.Itoa(code)}
		require.Equal(t, class, probed(t, plain.Listener.Addr().String(), c).Class, code)
		c.TLS = true
		require.Equal(t, class, probed(t, secure.Listener.Addr().String(), c).Class, code)
	}
	c := naming.Checker{Type: naming.CheckHTTP, Path: "/ping?code=404", ExpectedCode: 404, Headers: "Host:shop.example|X-Env: dev"}
	require.Equal(t, Passed, probed(t, plain.Listener.Addr().String(), c).Class)
	seen := last.Load()
	require.Equal(t, []string{"shop.example", "dev", "/ping"}, []string{seen.Host, seen.Header.Get("X-Env"), seen.URL.Path})
	require.Equal(t, Failed, probed(t, closed(t), c).Class)

	silent, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0") // accepts, and says nothing
	require.NoError(t, err)
	defer func() { _ = silent.Close() }()
	r := probing(t)(silent.Addr().String(), c, 200*time.Millisecond)
	require.Contains(t, []Class{Degraded, Inconclusive}, r.Class, r.Text) // inconclusive on a busy machine
}

func TestProbe_GRPC(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server, state := grpc.NewServer(), healthserver.NewServer()
	grpc_health_v1.RegisterHealthServer(server, state)
	go func() { _ = server.Serve(l) }()
	defer server.Stop()
	state.SetServingStatus("orders", grpc_health_v1.HealthCheckResponse_SERVING)
	state.SetServingStatus("broken", grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	for service, class := range map[string]Class{"": Passed, "orders": Passed, "broken": Failed, "unknown": Misconfigured} {
		r := probed(t, l.Addr().String(), naming.Checker{Type: naming.CheckGRPC, Service: service})
		require.Equal(t, class, r.Class, "%q: %s", service, r.Text)
	}
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	require.Equal(t, Degraded, probed(t, web.Listener.Addr().String(), naming.Checker{Type: naming.CheckGRPC}).Class)
	require.Equal(t, Failed, probed(t, closed(t), naming.Checker{Type: naming.CheckGRPC}).Class)
}

// writeCertificate returns a PEM file with the certificate and key of package httptest.
func writeCertificate(t *testing.T) string {
	t.Helper()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "server.pem")
	content := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	require.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}

// A real server, if the machine has one.
func TestProbe_MySQL(t *testing.T) {
	program, err := exec.LookPath("mariadbd")
	if err != nil {
		t.Skip("SKIP: there is no mariadbd here (Debian package mariadb-server)")
	}
	dir := t.TempDir()
	user := "--user=" + strconv.Itoa(os.Getuid())
	if os.Getuid() == 0 {
		user = "--user=root"
	}
	output, err := exec.CommandContext(t.Context(), "mariadb-install-db", "--no-defaults", "--datadir="+dir, "--auth-root-authentication-method=normal", "--skip-test-db", user).CombinedOutput()
	require.NoError(t, err, "%s", output)
	address := closed(t)
	_, port, _ := net.SplitHostPort(address)
	setup := filepath.Join(dir, "setup.sql")
	require.NoError(t, os.WriteFile(setup, []byte("CREATE USER probe@localhost IDENTIFIED BY 'word';\nCREATE USER probe@127.0.0.1 IDENTIFIED BY 'word';\n"+
		"CREATE USER locked@localhost IDENTIFIED BY 'word' ACCOUNT LOCK;\nCREATE USER secure@localhost IDENTIFIED BY 'word' REQUIRE SSL;\n"), 0o600))
	certificate := writeCertificate(t)
	server := exec.CommandContext(t.Context(), program, "--no-defaults", "--datadir="+dir, "--socket="+filepath.Join(dir, "s"), "--port="+port, "--bind-address=127.0.0.1", "--init-file="+setup, user,
		"--ssl-cert="+certificate, "--ssl-key="+certificate)
	require.NoError(t, server.Start())
	defer func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	}()
	c := naming.Checker{Type: naming.CheckMySQL, User: "probe", Password: "word", Command: "select 1"}
	require.Eventually(t, func() bool { return probing(t)(address, c, time.Second).Class == Passed }, 30*time.Second, 100*time.Millisecond)
	c.Command = "show global variables where variable_name='read_only'"
	require.Equal(t, Passed, probed(t, address, c).Class, "it is OFF")
	c.Command = "select 'read_only', 'ON'"
	require.Equal(t, Result{Class: Failed, Text: "read_only is ON"}, probed(t, address, c))
	c.Command = "select 'other', 'ON' union all select 'read_only', 'ON'"
	require.Equal(t, Failed, probed(t, address, c).Class, "in a later row")
	c.Command = "select (select 1 union select n) from (select 1 n union all select 2) numbers"
	require.Equal(t, Result{Class: Degraded, Text: "MySQL error 1242"}, probed(t, address, c), "after the first row")
	c.Command = "select nothing"
	require.Equal(t, Degraded, probed(t, address, c).Class)
	c.User = "locked"
	require.Equal(t, Misconfigured, probed(t, address, c).Class)
	secure := naming.Checker{Type: naming.CheckMySQL, User: "secure", Password: "word"}
	require.Equal(t, Misconfigured, probed(t, address, secure).Class)
	secure.TLS = true
	require.Equal(t, Result{Class: Passed}, probed(t, address, secure))
	secure.Verify = true
	require.Equal(t, Degraded, probed(t, address, secure).Class, "an unknown authority")
	c.User, c.Command = "probe", "signal sqlstate '45000' set message_text = 'secret'"
	require.Equal(t, Result{Class: Degraded, Text: "MySQL error 1644"}, probed(t, address, c))
	c.Password = "wrong"
	require.Equal(t, Misconfigured, probed(t, address, c).Class)
	require.Equal(t, Failed, probed(t, closed(t), c).Class)
}
