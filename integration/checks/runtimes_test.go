//go:build linux && !race

package checks

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// The actuator of one of three Spring processes reports DOWN while the directory of its disk space indicator is missing.
func TestRuntimes_SpringHealthCheck(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	dir, err := filepath.Abs("clients/spring")
	require.NoError(t, err)
	member := external.ConfigProgram{
		Path: filepath.Join(dir, "member"),
		Env:  external.InstallClient(t, dir, "2025.1.0.0", "ACTUATOR=1"),
	}
	c, orders := StartCluster(t, 3), Service{Name: "orders"}
	var address, disk string
	for range 3 {
		port, err := FreePort()
		require.NoError(t, err)
		address, disk = fmt.Sprint("127.0.0.1:", port), t.TempDir()
		member.Start(t, c, t.TempDir(), "SERVICE=orders", fmt.Sprint("PORT=", port), "NAMESPACE=public", "LOGIN_USER=",
			"LOGIN_PASSWORD=",
			"MANAGEMENT_HEALTH_DISKSPACE_PATH="+disk)
	}
	n := c.Nodes[0]
	unhealthyAre := func(want ...string) func() error {
		return func() error {
			hosts := List(t, n, orders.Params()).Hosts
			unhealthy := ServiceInfo{Hosts: slices.DeleteFunc(slices.Clone(hosts), func(h Host) bool { return h.Healthy })}.Addrs()
			if len(hosts) != 3 || !slices.Equal(unhealthy, want) {
				return fmt.Errorf("%v of %d instances are unhealthy", unhealthy, len(hosts))
			}
			return nil
		}
	}
	Eventually(t, 3*time.Minute, unhealthyAre())
	n.RequireTool(t, "checks", "set", "orders", "--type", "http", "--path", "/actuator/health")
	checksAre(t, "up", 3, c.Nodes...)

	for _, restarted := range []*Node{nil, c.Nodes[1], c.Nodes[2]} {
		require.NoError(t, os.Remove(disk))
		began := time.Now()
		if restarted != nil {
			restarted.Stop(t)
			require.NoError(t, restarted.Launch())
		}
		Eventually(t, time.Minute, unhealthyAre(address))
		t.Logf("unhealthy after %v; a node restarts: %t", time.Since(began), restarted != nil)
		require.Contains(t, n.RequireTool(t, "instance", "list", "orders"), "HTTP check failed")
		require.NoError(t, os.Mkdir(disk, 0o700))
		began = time.Now()
		Eventually(t, time.Minute, unhealthyAre())
		t.Logf("healthy after %v", time.Since(began))
		n.RequireTool(t, "status", "--wait")
	}
}
