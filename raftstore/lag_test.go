package raftstore

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
	"github.com/stretchr/testify/require"
)

func TestLags_MeasureTheAgeOfTheOldestMissingEntry(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	l := newLags(slog.New(slog.NewTextHandler(&log, nil)), 3*time.Second)
	server := func(name string, index uint64) *autopilot.ServerState {
		return &autopilot.ServerState{Server: autopilot.Server{Name: name, NodeStatus: autopilot.NodeAlive}, Stats: autopilot.ServerStats{LastIndex: index}}
	}
	for second, step := range []struct {
		leader, follower uint64
		delay            time.Duration
		warnings, ends   int
	}{
		{100, 90, 0, 0, 0},
		{200, 190, 0, 0, 0}, // busy, but in step
		{201, 190, 1, 0, 0},
		{202, 190, 2, 0, 0},
		{202, 190, 3, 1, 0},
		{202, 200, 3, 1, 0},
		{202, 201, 3, 1, 0},
		{202, 202, 0, 1, 1},
	} {
		l.update(time.Unix(int64(second), 0), &autopilot.State{
			Leader:  "a",
			Servers: map[raft.ServerID]*autopilot.ServerState{"a": server("n1", step.leader), "b": server("n2", step.follower)},
		})
		require.Equal(t, step.delay*time.Second, l.delay("b"), second)
		require.Zero(t, l.delay("a"))
		require.Equal(t, step.warnings, strings.Count(log.String(), "a node is behind"), second)
		require.Equal(t, step.ends, strings.Count(log.String(), "a node has caught up"), second)
	}
	require.Contains(t, log.String(), "peer=n2 delay=3s entries=12")
}

func TestLags_AFollowerThatCannotWriteIsBehind(t *testing.T) {
	t.Parallel()
	c, disks := startFaulty(t, 3)
	slow := c.follower()
	disks[slow.name].set("write")
	require.NoError(t, c.publish(c.leader(), publication(service(1), host(1))))
	c.eventually(func() bool { return c.leader().lags.delay(slow.id) > 0 })
	disks[slow.name].set("")
	c.eventually(func() bool { return c.leader().lags.delay(slow.id) == 0 })
}
