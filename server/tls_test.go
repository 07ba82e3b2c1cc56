package server_test

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/internal/admin"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server"
)

const tlsWait = 20 * time.Second

// Clients choose between TLS and plain text at the same ports, and need only the authority of the cluster.
func TestTLS_AtThePortsOfPlainText(t *testing.T) {
	cfg := server.DefaultConfig()
	cfg.Node, cfg.DataDir, cfg.Bind, cfg.Port = "n1", t.TempDir(), "127.0.0.1", 0
	n, err := server.New(cfg, "test", problem.NewReporter(nil))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, tlsWait, time.Millisecond)

	admin, err := admin.New(n.HTTPAddr(), "", "test")
	require.NoError(t, err)
	pem, err := admin.Authority(t.Context())
	require.NoError(t, err)
	trusted := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	require.True(t, trusted.RootCAs.AppendCertsFromPEM([]byte(pem)))

	_, port, err := net.SplitHostPort(n.HTTPAddr())
	require.NoError(t, err)
	_, grpcPort, err := net.SplitHostPort(n.GRPCAddr())
	require.NoError(t, err)
	offset, err := strconv.Atoi(grpcPort)
	require.NoError(t, err)
	main, err := strconv.Atoi(port)
	require.NoError(t, err)
	for k, address := range []string{"https://127.0.0.1:" + port, "https://localhost:" + port, "http://127.0.0.1:" + port} {
		for _, mode := range []client.Mode{client.ModeGRPC, client.ModeHTTP} {
			sdk := client.DefaultConfig()
			sdk.Servers, sdk.Mode, sdk.GRPCOffset, sdk.TLS = []string{address}, mode, offset-main, trusted
			if k == 2 {
				sdk.TLS = nil
			}
			c, err := client.New(t.Context(), sdk)
			require.NoError(t, err)
			svc := naming.ServiceKey{Name: "s" + strconv.Itoa(k) + strconv.Itoa(int(mode))}
			require.NoError(t, c.Register(t.Context(), svc, naming.NewInstance("10.0.0.1", 80)), "%s %d", address, mode)
			require.NoError(t, c.Close())
		}
	}
	stranger := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}}, Timeout: tlsWait}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://127.0.0.1:"+port+"/livez", nil)
	require.NoError(t, err)
	_, err = stranger.Do(r) //nolint:bodyclose // there is no answer
	require.ErrorContains(t, err, "certificate")
}
