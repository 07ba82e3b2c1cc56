package server

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFolder_LostDataIsAWarning(t *testing.T) {
	cfg := DefaultConfig()
	cfg.DataDir = t.TempDir()
	logged := func() string {
		var log strings.Builder
		warnOfLostData(cfg, slog.New(slog.NewTextHandler(&log, nil)))
		return log.String()
	}
	require.Empty(t, logged(), "a first start")
	require.NoError(t, os.WriteFile(cfg.bootFile(), nil, 0o600))
	require.Contains(t, logged(), "restore a backup")
	require.NoError(t, os.MkdirAll(filepath.Join(cfg.DataDir, "raft", "snapshots"), 0o750))
	require.Empty(t, logged())
}

func TestFolder_AFormerMemberFoundsNoClusterAlone(t *testing.T) {
	cfg := DefaultConfig()
	cfg.DataDir, cfg.Join, cfg.BootstrapExpect = t.TempDir(), "127.0.0.1:1", 1
	require.Equal(t, 1, cfg.raft(nil, nil, nil).Expect)
	require.NoError(t, os.WriteFile(cfg.membersFile(), []byte(`["127.0.0.1:1"]`), 0o600))
	require.Zero(t, cfg.raft(nil, nil, nil).Expect)
	cfg.BootstrapExpect = 3
	require.Equal(t, 3, cfg.raft(nil, nil, nil).Expect, "three empty nodes may begin again")
}
