package access

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

// callTrusting calls a node on a new TLS connection.
func callTrusting(t *testing.T, n *Node, bundle string) error {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(bundle))
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+n.Addr()+"/livez", nil)
	if err != nil {
		return err
	}
	trust := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	response, err := (&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

func TestCARotation_FailsNoCall(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.Settle(t)
	old := c.Nodes[0].RequireTool(t, "ca")
	c.Nodes[0].RequireTool(t, "ca", "rotate")
	both := c.Nodes[1].RequireTool(t, "ca")
	next, ok := strings.CutPrefix(both, old)
	require.True(t, ok, "all nodes print the same certificate")
	problemtest.Await(t, c.Nodes[0].Status(t), api.ProblemCertificate)

	var callers sync.WaitGroup
	var ended atomic.Bool
	defer callers.Wait()
	defer ended.Store(true)
	for _, n := range c.Nodes {
		require.NoError(t, callTrusting(t, n, old))
		callers.Go(func() {
			for range time.Tick(20 * time.Millisecond) {
				if err := callTrusting(t, n, both); err != nil {
					t.Error(err)
					return
				}
				if ended.Load() {
					return
				}
			}
		})
	}
	for k, step := range []string{"--switch", "--drop"} {
		c.Nodes[k+1].RequireTool(t, "ca", "rotate", step)
		for _, n := range c.Nodes {
			require.NoError(t, callTrusting(t, n, next), step)
			require.ErrorContains(t, callTrusting(t, n, old), "unknown authority", step)
		}
	}
	require.Contains(t, problemtest.Await(t, c.Nodes[0].Status(t), "callers-refused").Text, "failed TLS handshake")
	require.Contains(t, c.Nodes[0].RequireTool(t, "auth", "report"), "failed TLS handshake")
	require.Equal(t, next, c.Nodes[0].RequireTool(t, "ca"))
	problemtest.AwaitEnd(t, c.Nodes[0].Status(t), api.ProblemCertificate)
}
