package appconfig

import (
	"crypto/md5"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// After a crash, the Go SDK 2.2.7 listens only to the configurations of which it was just notified.
func TestAppConfig_WaitDoubtsAGoClientThatListsOnlyChangedConfigurations(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		PublishConfig(t, n, "old", "1")
		PublishConfig(t, n, "other", "1")
		Pause(t, 90*time.Second)
		PublishConfig(t, n, "changed", "1")
		n.Kill(t)
		require.NoError(t, n.Start())

		setup := Fields{"clientVersion": "Nacos-Go-Client:v2.2.7", "labels": Fields{"module": "config"}}
		conn := Connect(t, n.GRPCAddr(), WithSetup(setup))
		listen := func(dataID string) {
			known := Fields{"dataId": dataID, "group": "DEFAULT_GROUP", "md5": fmt.Sprintf("%x", md5.Sum([]byte("1")))}
			conn.Call(t, "ConfigBatchListenRequest", Fields{"listen": true, "configListenContexts": []Fields{known}}).OK(t)
		}
		wait := func(dataID string) string {
			stdout, stderr, _ := n.Tool(t, "appconfig", "listeners", dataID, "--wait=30s")
			return stdout + stderr
		}
		listen("changed")
		n.RequireTool(t, "appconfig", "listeners", "changed", "--wait=30s")
		require.Contains(t, wait("other"), "is new at node")
		listen("old")
		n.RequireTool(t, "appconfig", "listeners", "other", "--wait=30s")
	})
}
