package server

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

func TestFolder_LostDataIsAWarning(t *testing.T) {
	cfg := DefaultConfig()
	cfg.DataDir = t.TempDir()
	logged := func() string {
		var log strings.Builder
		require.NoError(t, markLostData(cfg, slog.New(slog.NewTextHandler(&log, nil))))
		return log.String()
	}
	require.Empty(t, logged(), "a first start")
	require.NoError(t, os.WriteFile(cfg.bootFile(), nil, 0o600))
	require.Contains(t, logged(), "restore a backup")
	require.NoError(t, os.MkdirAll(filepath.Join(cfg.DataDir, "raft", "snapshots"), 0o750))
	require.Empty(t, logged())
}

func TestFolder_LostDataIsAProblemUntilARestore(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	lost := func(n *Node) bool {
		status, body := request(t, n, "GET", "/rollcall/v1/overview", nil)
		require.Equal(t, 200, status, body)
		return strings.Contains(body, `"data-lost"`)
	}
	n := runNode(t, cfg)
	require.False(t, lost(n))
	var backup bytes.Buffer
	_, err := n.persistent.Save(&backup)
	require.NoError(t, err)
	require.NoError(t, n.Close())

	require.NoError(t, os.RemoveAll(filepath.Join(cfg.DataDir, "raft")))
	n = runNode(t, cfg)
	require.True(t, lost(n))
	require.NoError(t, n.Close())
	n = runNode(t, cfg)
	require.True(t, lost(n), "after another restart")
	problemtest.Await(t, statusOf(t, n), api.ProblemDataLost)

	_, _, err = n.persistent.Restore(t.Context(), &backup)
	require.NoError(t, err)
	require.False(t, lost(n))
	problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemDataLost)
	require.NoError(t, n.Close())
	require.False(t, lost(runNode(t, cfg)))
}

func TestFolder_AFormerMemberFoundsNoClusterAlone(t *testing.T) {
	cfg := DefaultConfig()
	cfg.DataDir, cfg.Join, cfg.BootstrapExpect = t.TempDir(), "127.0.0.1:1", 1
	require.Equal(t, 1, cfg.raft(nil, nil).Expect)
	require.NoError(t, os.WriteFile(cfg.membersFile(), []byte(`["127.0.0.1:1"]`), 0o600))
	require.Zero(t, cfg.raft(nil, nil).Expect)
	cfg.BootstrapExpect = 3
	require.Equal(t, 3, cfg.raft(nil, nil).Expect, "three empty nodes may begin again")
}
