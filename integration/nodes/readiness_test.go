package nodes

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// launchUntilReady starts a stopped node, and returns how long /readyz has said that it waits for its vote.
// The node must serve clients meanwhile.
func launchUntilReady(t *testing.T, n *Node) (waited time.Duration) {
	t.Helper()
	const step = 100 * time.Millisecond
	require.NoError(t, n.Launch())
	for began := time.Now(); ; <-time.After(step) {
		require.Less(t, time.Since(began), 2*time.Minute, "the node is not ready")
		status, text := n.Get(t.Context(), "http://"+n.Addr()+"/readyz")
		if status == http.StatusOK {
			return waited
		}
		if !strings.Contains(text, "no vote yet") {
			continue
		}
		require.NotContains(t, text, "not complete", "it has all data")
		if waited == 0 {
			s := NewService(t)
			Connect(t, n.GRPCAddr()).Register(t, s, Instance("127.0.0.1", 80)).OK(t)
			RequireHosts(t, n, s, "127.0.0.1:80")
		}
		waited += step
	}
}

func votes(t *testing.T, n *Node) bool {
	t.Helper()
	states, err := n.States()
	require.NoError(t, err)
	for _, s := range states {
		if s.Name == n.Name {
			return s.Voter
		}
	}
	return false
}

// A rollout stops the next node as soon as /readyz of the previous one returns 200.
func TestReadiness_WaitsForAVoteThatTheNodeWillGet(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 4)
		c.AwaitVoters(t, "n1", "n2", "n3", "n4")
		n := c.Nodes[3]
		n.Stop(t)
		c.AwaitVoters(t, "n1", "n2", "n3") // one of four loses its vote within seconds, and keeps its data
		require.Positive(t, launchUntilReady(t, n))
		require.True(t, votes(t, n))
	})
}

func TestReadiness_OfAVoterDoesNotWait(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		c.Nodes[1].Stop(t)
		c.Nodes[2].Stop(t)
		began := time.Now()
		require.Zero(t, launchUntilReady(t, c.Nodes[2]))
		require.Less(t, time.Since(began), 10*time.Second, "it does not wait for the dead voter")
	})
}

func TestReadiness_DoesNotWaitForAVoteThatCannotCome(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 5)
		n := c.Join(t)
		n.Stop(t)
		require.Zero(t, launchUntilReady(t, n), "five nodes vote")
		require.False(t, votes(t, n))
		c.StopAll(t)
		require.Zero(t, launchUntilReady(t, n), "there is no quorum")
	})
}
