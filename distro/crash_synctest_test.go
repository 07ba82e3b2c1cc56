package distro

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStore_ForgetsInstancesOnlyByACrash(t *testing.T) {
	simulated(t, func(t *testing.T) {
		require.False(t, startWithFile(t, nil).LostState(0), "the data directory was empty")
		second := startWithFile(t, []byte{}) // the last run has saved nothing
		require.True(t, second.LostState(0))
		require.NoError(t, second.Close())
		require.False(t, startWithFile(t, second.onDisk(t)).LostState(0), "the second one was closed in order")
	})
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
