package raftstore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
)

func TestLags_MeasureTheAgeOfTheOldestMissingEntry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log, status := problemtest.Part()
		l := newLags(log, 3*time.Second)
		server := func(name string, index uint64) *autopilot.ServerState {
			return &autopilot.ServerState{Server: autopilot.Server{Name: name, NodeStatus: autopilot.NodeAlive}, Stats: autopilot.ServerStats{LastIndex: index}}
		}
		for second, step := range []struct {
			leader, follower uint64
			delay            time.Duration
			shown            string
		}{
			{100, 90, 0, ""},
			{200, 190, 0, ""}, // busy, but in step
			{201, 190, 1, ""},
			{202, 190, 2, ""},
			{202, 190, 3, "n2 is 3s behind"},
			{202, 200, 3, "n2 is 3s behind"},
			{202, 201, 3, "n2 is 3s behind"},
			{202, 202, 0, ""},
		} {
			l.update(time.Unix(int64(second), 0), &autopilot.State{
				Leader:  "a",
				Servers: map[raft.ServerID]*autopilot.ServerState{"a": server("n1", step.leader), "b": server("n2", step.follower)},
			})
			require.Equal(t, step.delay*time.Second, l.delay("b"), second)
			require.Zero(t, l.delay("a"))
			require.Equal(t, step.shown != "", problem.FollowerLate.Present(log), second)
			if step.shown != "" {
				require.Contains(t, problemtest.Await(t, status, api.ProblemNodeLagging).Text, step.shown)
			}
		}
		problemtest.AwaitEnd(t, status, api.ProblemNodeLagging)
	})
}

func TestLags_AFollowerThatCannotWriteIsBehind(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c, disks := startFaulty(t)
		slow := c.follower()
		disks[slow.name].set("write")
		require.NoError(t, c.publish(c.leader(), publication(service(1), host(1))))
		c.eventually(func() bool { return c.leader().lags.delay(slow.id) > 0 })
		var former *node
		c.eventually(func() bool { former = c.leader(); return problem.FollowerLate.Present(former.log) })
		c.eventually(func() bool { return former.StepDown() == nil && !problem.FollowerLate.Present(former.log) })
		disks[slow.name].set("")
		c.eventually(func() bool { return c.leader().lags.delay(slow.id) == 0 })
	})
}
