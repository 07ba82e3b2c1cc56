package persistent

import (
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/internal/testing/simulation"
)

// heartbeatTimeout is that of Raft.
const heartbeatTimeout = 500 * time.Millisecond

func raftTerm(t *testing.T, n *Node) uint64 {
	t.Helper()
	states, err := n.States()
	require.NoError(t, err)
	return states[slices.IndexFunc(states, func(s NodeState) bool { return s.Self })].Term
}

// untilWritten returns the time that a publication takes.
func untilWritten(t *testing.T, n *Node, content string) time.Duration {
	t.Helper()
	began := time.Now()
	r := n.Raw(t, http.MethodPost, V1Configs, "group=g&dataId=a&content="+content, "")
	require.Equal(t, "true", r.Body)
	return time.Since(began)
}

func TestFailover_KilledLeader_IsReplacedBeforeTheTimeout(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{3, 5} {
		t.Run(strconv.Itoa(nodes), func(t *testing.T) {
			Simulate(t, func(t *testing.T) {
				requireSimulation(t)
				c := StartCluster(t, nodes)
				simulation.Current().Delay(2 * time.Millisecond)
				for round := range 3 {
					leader, follower := c.Leader(), followerOf(c)
					untilWritten(t, follower, "before-"+strconv.Itoa(round))
					term := raftTerm(t, follower)
					leader.Kill(t)
					require.Less(t, untilWritten(t, follower, "after"), heartbeatTimeout/3)
					require.Equal(t, term+1, raftTerm(t, follower), "one election")
					leader.Restart(t)
					Pause(t, 10*time.Second)
				}
			})
		})
	}
}

func TestFailover_SilentLeaderOrKilledFollower_StartsNoEarlyElection(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		requireSimulation(t)
		c := StartCluster(t, 3)
		leader, follower := c.Leader(), followerOf(c)
		term := raftTerm(t, follower)

		leader.Pause(t)
		Pause(t, heartbeatTimeout/2)
		leader.Resume(t)
		untilWritten(t, follower, "after-the-pause")

		follower.Kill(t)
		Pause(t, 5*time.Second)
		untilWritten(t, leader, "after-the-kill")
		require.Equal(t, term, raftTerm(t, leader))
	})
}
