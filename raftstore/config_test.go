package raftstore

import (
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"
)

func TestConfig_Validate(t *testing.T) {
	t.Parallel()
	good := tcpConfig("dir")
	require.NoError(t, good.Validate())
	for want, change := range map[string]func(*Config){
		"the data directory is missing":             func(c *Config) { c.Dir = "" },
		"the node has no name":                      func(c *Config) { c.Node = "" },
		"-1 nodes are expected":                     func(c *Config) { c.Expect = -1 },
		"7 nodes are expected, 0 to 5 are possible": func(c *Config) { c.Expect = 7 },
		"the heartbeat timeout is 0s":               func(c *Config) { c.HeartbeatTimeout = 0 },
		"a timeout is not positive":                 func(c *Config) { c.DeadAfter = -1 },
		"the snapshot size is not positive":         func(c *Config) { c.SnapshotBytes = 0 },
	} {
		c := good
		change(&c)
		require.ErrorContains(t, c.Validate(), want)
		_, err := New(c, problem.NewReporter(nil))
		require.ErrorContains(t, err, want)
	}
}
