package integration

import (
	"crypto/md5"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The Rust SDK can be connected for a minute before it listens again. A node of 0.5.0 does not report such a client.
func TestWait_IncludesANewConnectionAtANodeOfTheLastRelease(t *testing.T) {
	long(t)
	t.Parallel()
	_, last := BuildRevision(t, LastRelease)
	c := StartCluster(t, 3, WithProgram(last))
	upgraded, old := c.Nodes[0], c.Nodes[1]
	publishConfig(t, old, "app", "1")
	awaitsClient := func() {
		setup := Fields{"clientVersion": "Nacos-Rust-Client:0.8.3", "labels": Fields{"module": "config"}}
		conn := Connect(t, old.GRPCAddr(), WithSetup(setup))
		stdout, stderr, code := upgraded.Tool(t, "appconfig", "listeners", "app", "--wait=20s")
		require.Equal(t, 1, code, stdout+stderr)
		require.Contains(t, stdout+stderr, "(Nacos-Rust-Client:0.8.3) is new at node "+old.name)

		known := Fields{"dataId": "app", "group": "DEFAULT_GROUP", "md5": fmt.Sprintf("%x", md5.Sum([]byte("1")))}
		conn.Call(t, "ConfigBatchListenRequest", Fields{"listen": true, "configListenContexts": []Fields{known}}).OK(t)
		upgraded.RequireTool(t, "appconfig", "listeners", "app", "--wait=20s")
	}
	WithProgram("")(upgraded)
	upgraded.Restart(t)
	awaitsClient()

	pause(t, 10*time.Second) // a new connection is then no longer attributed to the restart
	c.Nodes[2].RequireTool(t, "node", "drain")
	awaitsClient()
}
