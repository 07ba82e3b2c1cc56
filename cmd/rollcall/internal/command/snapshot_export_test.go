package command

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

func TestSnapshot_Export(t *testing.T) {
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	n, err := server.New(cfg, "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, 20*time.Second, 5*time.Millisecond)
	_, err = run(t, "instance", "register", "a", "--ip", "127.1.0.1", "--port", "1", "--ephemeral=false", "--server", n.HTTPAddr())
	require.NoError(t, err)

	path := filepath.Join(t.TempDir(), "exported")
	export := []string{"snapshot", "export", path, "--data-dir", cfg.DataDir}
	_, err = run(t, export...)
	require.ErrorContains(t, err, "in use by another process")
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Empty(t, left)

	require.NoError(t, n.Close())
	out, err := run(t, export...)
	require.NoError(t, err)
	require.Contains(t, out, "1 services, 1 instances")
	require.Regexp(t, `log +term \d+, index \d+`, out)
	_, err = run(t, export...)
	require.ErrorContains(t, err, "replace it with --force")
	out, err = run(t, append(export, "--force", "--committed-only", "-o", "json")...)
	require.NoError(t, err)
	require.Contains(t, out, `"unconfirmed": 0`)
}
