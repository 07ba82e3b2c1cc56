package sdk

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// drainingClient returns a client with one instance in a service.
func drainingClient(t *testing.T, cfg client.Config, svc naming.ServiceKey) *client.Client {
	t.Helper()
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), Soon)
	defer cancel()
	require.NoError(t, c.Register(ctx, svc, crowdHost(1)))
	return c
}

// drainConfig returns settings with which Drain succeeds only if the node names the callers.
func drainConfig(mode client.Mode, server string) client.Config {
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Mode, cfg.DrainWait = []string{server}, mode, time.Hour
	return cfg
}

func drainWithin(t *testing.T, c *client.Client, limit time.Duration) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return c.Drain(ctx)
}

func TestClientDrain_ThreeNodes(t *testing.T) {
	Long(t)
	t.Parallel()
	eachClientMode(t, func(t *testing.T, mode client.Mode) {
		cluster := StartCluster(t, 3)
		nodes, svc := cluster.Nodes, naming.ServiceKey{Name: "orders"}
		provider := drainingClient(t, drainConfig(mode, nodes[0].Addr()), svc)
		var callers []*client.Client
		for _, n := range nodes {
			c := DialClient(t, client.ModeGRPC, "", n)
			Eventually(t, Soon, func() error { _, err := c.Select(t.Context(), svc, ""); return err })
			callers = append(callers, c)
		}
		require.NoError(t, drainWithin(t, provider, 4*Soon))
		for _, c := range callers {
			_, err := c.Select(t.Context(), svc, "")
			require.ErrorIs(t, err, client.ErrNoInstance)
		}

		require.NoError(t, provider.Register(t.Context(), svc, crowdHost(1)))
		nodes[2].Kill(t)
		Eventually(t, 4*Soon, func() error {
			err := drainWithin(t, provider, 3*time.Second)
			require.Error(t, err, "the callers of a node are unknown")
			if strings.Contains(err.Error(), "no answer from node "+cluster.Name(nodes[2])) {
				return nil
			}
			return err
		})
		nodes[2].Restart(t)
		require.NoError(t, drainWithin(t, provider, 4*Soon))
	})
}

func TestClientDrain_WithLoginAndTLS(t *testing.T) {
	t.Parallel()
	const password = "correct horse battery"
	n := StartNode(t)
	admin, err := admin.New(n.Addr(), n.OperatorToken(), "")
	require.NoError(t, err)
	require.NoError(t, admin.AddRule(t.Context(), "blind", api.Rule{Resource: "public:*:*", Action: "w"}))
	require.NoError(t, admin.AddUser(t.Context(), "anna", password, "", []string{"writer"}, true))
	require.NoError(t, admin.AddUser(t.Context(), "ben", password, "", []string{"blind"}, true))
	trust := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	require.True(t, trust.RootCAs.AppendCertsFromPEM([]byte(n.RequireTool(t, "ca"))))
	eachClientMode(t, func(t *testing.T, mode client.Mode) {
		svc := naming.ServiceKey{Name: UniqueName(t)}
		cfg := drainConfig(mode, "https://"+n.Addr())
		cfg.TLS, cfg.Username, cfg.Password = trust, "anna", password
		require.NoError(t, drainWithin(t, drainingClient(t, cfg, svc), 4*Soon))

		cfg.Username, cfg.DrainWait = "ben", 300*time.Millisecond // may not read the service
		provider, began := drainingClient(t, cfg, svc), time.Now()
		require.NoError(t, drainWithin(t, provider, 4*Soon))
		require.GreaterOrEqual(t, time.Since(began), cfg.DrainWait)
	})
}
