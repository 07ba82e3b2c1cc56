package distro

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
)

// startWatched returns a running node with its status.
func startWatched(t *testing.T, cfg MembersConfig) (n *node, status problemtest.Status) {
	t.Helper()
	n = start(t, cfg)
	return n, problemtest.StatusOf(n.log)
}

func TestMembers_CopiedDataDirectoryIsReported(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net := newNetwork()
		first, status := startWatched(t, inMemory("n1", 1, net.add()))
		cfg := inMemory("n2", 2, net.add())
		cfg.Self.ID = first.Self().ID
		copied := start(t, cfg)
		require.Contains(t, problemtest.Await(t, status, "node-duplicate").Text, "n1 and n2 have the same ID")
		require.NoError(t, copied.Close())
		problemtest.AwaitEnd(t, status, "node-duplicate")
	})
}

func TestMembers_OnlyALastingConflictOfNamesIsReported(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net := newNetwork()
		cfg := inMemory("n1", 1, net.add())
		cfg.Join = nil // without a cluster, it would report the first address of n2
		_, status := startWatched(t, cfg)
		start(t, inMemory("n2", 2, net.add())).crash(t)
		start(t, inMemory("n2", 3, net.add()))
		time.Sleep(time.Minute)
		require.Empty(t, status().Problems, "n2 has only moved")

		require.Error(t, open(t, inMemory("n2", 4, net.add())).Start())
		require.Contains(t, problemtest.Await(t, status, "node-duplicate").Text, "both have the name n2")
	})
}

func TestMembers_UnwritablePeerFileIsReported(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net := newNetwork()
		cfg := inMemory("n1", 1, net.add())
		cfg.PeerFile = filepath.Join(t.TempDir(), "missing", "members")
		_, status := startWatched(t, cfg)
		start(t, inMemory("n2", 2, net.add()))
		problemtest.Await(t, status, "write-failed")
		require.NoError(t, os.Mkdir(filepath.Dir(cfg.PeerFile), 0o700))
		problemtest.AwaitEnd(t, status, "write-failed")
	})
}
