//go:build unix

package access

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// TestRuntimes_OverTLS runs clients with the TLS settings of docs/start/connect.md.
func TestRuntimes_OverTLS(t *testing.T) {
	ParallelWithRuntimes(t)
	for _, c := range []struct {
		client, version string
		settings        func(t *testing.T, authority string) []string
		schemes         []string
		older           bool
	}{
		{"java", "2.5.1", javaTLS, []string{"https", "none"}, true},
		{"java", "3.1.1", javaTLS, []string{"https", "none"}, false},
		{"python", "2.0.11", pythonTLS, []string{"https"}, true},
		{"python", "3.2.0", pythonTLS, []string{"https"}, false},
	} {
		t.Run(c.client+"-"+c.version, func(t *testing.T) {
			if c.older {
				OnlyAtFullSize(t)
			}
			folder, err := filepath.Abs(filepath.Join("clients", c.client))
			require.NoError(t, err)
			env := external.InstallClient(t, folder, c.version)
			for _, scheme := range c.schemes {
				for _, mode := range []string{"one", "three"} {
					t.Run(scheme+"-"+mode, func(t *testing.T) {
						var overHTTP, overGRPC tlsCounter
						external.RunSteps(t, folder, mode, func(nodes []*Node) []string {
							authority := filepath.Join(t.TempDir(), "ca.pem")
							require.NoError(t, os.WriteFile(authority, []byte(nodes[0].RequireTool(t, "ca")), 0o600))
							servers := external.ServersVariable(nodes, func(n *Node) string {
								port, err := FreePort()
								require.NoError(t, err)
								proxy := NodeAt("127.0.0.1", port)
								overHTTP.forward(t, proxy.Addr(), n.Addr())
								overGRPC.forward(t, proxy.GRPCAddr(), n.GRPCAddr())
								if scheme == "none" {
									return proxy.Addr()
								}
								return scheme + "://" + proxy.Addr()
							})
							return slices.Concat(env, c.settings(t, authority), []string{servers})
						})
						t.Logf("connections: HTTP %v; gRPC %v", &overHTTP, &overGRPC)
						require.Positive(t, overGRPC.encrypted.Load())
						require.Zero(t, overGRPC.plain.Load())
						require.Equal(t, scheme == "none", overHTTP.plain.Load() > 0, "login in plain text")
					})
				}
			}
		})
	}
}

func javaTLS(_ *testing.T, authority string) []string {
	return []string{
		"JAVA_TOOL_OPTIONS=-Dnacos.remote.client.rpc.tls.enable=true -Dnacos.remote.client.rpc.tls.trustAll=false" +
			" -Dnacos.remote.client.rpc.tls.trustCollectionChainPath=file:" + authority +
			" -Dtls.enable=true -Dtls.client.authServer=true -Dtls.client.trustCertPath=" + authority,
	}
}

// pythonTLS creates a self-signed client certificate: the SDK does not connect without one.
func pythonTLS(t *testing.T, authority string) []string {
	t.Helper()
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("SKIP: openssl is missing")
	}
	dir := t.TempDir()
	cert, key := filepath.Join(dir, "client.pem"), filepath.Join(dir, "client.key")
	require.NoError(t, RunCommand("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=client",
		"-keyout", key, "-out", cert))
	return []string{"TLS_CA=" + authority, "TLS_CERT=" + cert, "TLS_KEY=" + key}
}

// tlsCounter counts connections with and without TLS. A node always accepts plain text from its
// own machine, so a client that works may still have ignored its TLS settings.
type tlsCounter struct{ encrypted, plain atomic.Int64 }

func (c *tlsCounter) String() string {
	return fmt.Sprintf("%d with TLS, %d without", c.encrypted.Load(), c.plain.Load())
}

// forward runs a TCP proxy until the test ends. It uses the first of the targets that accepts a connection.
func (c *tlsCounter) forward(t *testing.T, from string, targets ...string) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", from)
	require.NoError(t, err)
	var wg sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		wg.Wait()
	})
	wg.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			var node net.Conn
			for _, to := range targets {
				node, err = new(net.Dialer).DialContext(t.Context(), "tcp", to)
				if err == nil {
					break
				}
			}
			if err != nil {
				_ = client.Close()
				continue
			}
			wg.Go(func() {
				_, _ = io.Copy(node, c.count(client))
				_ = node.Close()
			})
			wg.Go(func() {
				_, _ = io.Copy(client, node)
				_ = client.Close()
			})
		}
	})
}

// count waits for the first byte of a client. The returned reader includes that byte.
func (c *tlsCounter) count(client io.Reader) io.Reader {
	const handshake = 0x16
	r := bufio.NewReader(client)
	switch first, err := r.Peek(1); {
	case err != nil:
	case first[0] == handshake:
		c.encrypted.Add(1)
	default:
		c.plain.Add(1)
	}
	return r
}
