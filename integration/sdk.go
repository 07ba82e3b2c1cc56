package integration

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
)

// DialClient makes a client that is closed with the test.
func DialClient(t *testing.T, mode client.Mode, namespace string, nodes ...*Node) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Mode = nil, mode
	for _, n := range nodes {
		cfg.Servers = append(cfg.Servers, n.Addr())
	}
	if namespace != "" {
		cfg.Namespace = namespace
	}
	cfg.HealthInterval, cfg.HealthTimeout = time.Second, time.Second
	cfg.GracePeriod = 4 * time.Second // the machine may be busy, and all providers come back at once
	cfg.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelInfo}))
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}

// SDKError combines the SDK's two ways to report a failure.
func SDKError(ok bool, err error) error {
	if err == nil && !ok {
		return errors.New("the SDK answered false")
	}
	return err
}
