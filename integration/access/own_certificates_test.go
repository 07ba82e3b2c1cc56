package access

import (
	"context"
	"crypto/x509"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/credentials"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/testing/certtest"
	"rollcall/naming"
)

func urlByName(n *Node) string { return fmt.Sprint("https://localhost:", n.HTTPPort()) }

// certificateFor returns the flags for a certificate that has only one DNS name.
func certificateFor(t *testing.T, ca certtest.Certificate, name string) Option {
	t.Helper()
	own := ca.Issue(t, x509.Certificate{DNSNames: []string{name}})
	return WithArgs("--tls-cert", own.Cert, "--tls-key", own.Key)
}

// The steps are those of docs/operate/tls.md, for server and client certificates at once.
func TestOwnCertificates_MoveFailsNoCall(t *testing.T) {
	Long(t)
	t.Parallel()
	c, ca := StartCluster(t, 3), certtest.NewCA(t)
	c.Settle(t)
	cfg := client.DefaultConfig()
	cfg.TLS, cfg.Servers = ca.Trust(ca.Issue(t, x509.Certificate{}).Pair), nil
	require.True(t, cfg.TLS.RootCAs.AppendCertsFromPEM([]byte(c.Nodes[0].RequireTool(t, "ca"))))
	cfg.Lookup = func(context.Context, string) ([]string, error) { return []string{"127.0.0.1"}, nil }
	for _, n := range c.Nodes {
		cfg.Servers = append(cfg.Servers, urlByName(n))
	}
	var callers sync.WaitGroup
	var ended atomic.Bool
	defer callers.Wait()
	defer ended.Store(true)
	for _, cfg.Mode = range []client.Mode{client.ModeGRPC, client.ModeHTTP} {
		sdk, err := client.New(t.Context(), cfg)
		require.NoError(t, err)
		t.Cleanup(func() { _ = sdk.Close() })
		callers.Go(func() {
			for range time.Tick(20 * time.Millisecond) {
				_, _, err := sdk.Services(t.Context(), naming.DefaultGroup, 1, 10)
				if err != nil {
					t.Error(err)
					return
				}
				if ended.Load() {
					return
				}
			}
		})
	}
	for _, n := range c.Nodes {
		n.Stop(t)
		certificateFor(t, ca, "localhost")(n)
		WithArgs("--tls-client-ca", ca.Cert)(n)
		require.NoError(t, n.Start())
		n.RequireTool(t, "status", "--wait", "1m")
	}
}

func TestOwnCertificates_NodesAreReachedWithoutIPAddresses(t *testing.T) {
	t.Parallel()
	ca := certtest.NewCA(t)
	c := StartCluster(t, 1, certificateFor(t, ca, "localhost"))
	first, second := c.Nodes[0], c.Join(t, certificateFor(t, ca, "*.rollcall.test"))
	first.RequireTool(t, "status", "--wait", "1m")

	trust := ca.Trust()
	trust.ServerName = "localhost"
	encrypted := Connect(t, first.GRPCAddr(), func(c *Conn) { c.Transport = credentials.NewTLS(trust) })
	token := strings.TrimSpace(first.RequireTool(t, "token", "add", "ops", "--role", "admin", "--force"))
	second.RequireTool(t, "service", "list", "--consistent") // it has the token afterwards
	node := func(args ...string) string {
		t.Helper()
		path, err := Binary()
		require.NoError(t, err)
		cmd := exec.CommandContext(t.Context(), path, append([]string{"node", "--ca", ca.Cert}, args...)...)
		cmd.Env = append(CleanEnv(), "ROLLCALL_SERVER="+urlByName(first), "ROLLCALL_TOKEN="+token)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	node("drain", first.Name, "--wait=0")
	redirect := func(conn *Conn) string {
		for {
			if m := conn.Next(t, time.Minute); m.Type == "ConnectResetRequest" {
				return string(m.Body)
			}
		}
	}
	require.NotContains(t, redirect(encrypted), "serverIp", "both nodes have the same IP address")
	node("undrain", first.Name)
	node("drain", second.Name, "--wait=0")
	require.Equal(t, second.Name+" takes clients\n", node("undrain", second.Name))
	require.Contains(t, node("leave", second.Name, "--wait", "1m"), "left the cluster")
}
