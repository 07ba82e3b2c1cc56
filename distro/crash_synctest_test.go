package distro

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStore_ForgetsInstancesOnlyByACrash(t *testing.T) {
	file := filepath.Join(t.TempDir(), "instances")
	start := func() *Store {
		s, err := New(Config{Node: "n1", Boot: 1, File: file})
		require.NoError(t, err)
		require.NoError(t, s.Start(NoClients{}))
		return s
	}
	first := start()
	require.False(t, first.LostState(0), "the data directory was empty")
	second := start() // the first one has saved nothing
	require.True(t, second.LostState(0))
	require.NoError(t, second.Close())
	third := start()
	require.False(t, third.LostState(0), "the second one was closed in order")
	require.NoError(t, third.Close())
	require.NoError(t, first.Close())
}

func TestCluster_ForgetsInstancesOnlyIfAllNodesCrash(t *testing.T) {
	simulated(t, func(t *testing.T) {
		const interval = 5 * time.Second
		net, dir, addresses := newNetwork(), t.TempDir(), map[string]string{"n1": "10.0.0.1:7847", "n2": "10.0.0.2:7847"}
		start := func(name string) *storeNode {
			mc := inMemory(name, uint64(time.Now().UnixMilli()), net.addAt(addresses[name]))
			return launch(t, mc, Config{File: filepath.Join(dir, name)})
		}
		crash := func(n *storeNode) {
			n.kill(t)
			require.NoError(t, os.Truncate(filepath.Join(dir, n.cfg.Node), 0))
		}
		a, b := start("n1"), start("n2")
		eventually(t, func() bool { return len(a.node.Alive()) == 2 })
		time.Sleep(interval)
		crash(a)
		a = start("n1")
		eventually(t, func() bool { return a.Ready() == nil && len(a.node.Alive()) == 2 })
		require.False(t, a.LostState(interval), "the other node has all")
		crash(a)
		crash(b)
		a, b = start("n1"), start("n2")
		eventually(t, func() bool { return a.Ready() == nil && len(a.node.Alive()) == 2 })
		require.True(t, a.LostState(interval))
		require.True(t, b.LostState(interval))
	})
}
