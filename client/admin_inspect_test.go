package client

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/verdict"
)

// A node of an earlier release has a fresh state of itself, and older ones of its peers.
func TestAdmin_Overview_WritesAtALegacyNodeAreNoProblem(t *testing.T) {
	t.Parallel()
	for _, self := range []string{"leader", "follower"} {
		t.Run(self, func(t *testing.T) {
			t.Parallel()
			const step = 1000
			var index atomic.Uint64
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/rollcall/v1/nodes" {
					http.NotFound(w, r)
					return
				}
				now := index.Add(step)
				nodes := pairOfNodes(now, now-step)
				if self == "follower" {
					nodes = pairOfNodes(now-step, now)
				}
				_ = json.NewEncoder(w).Encode(api.Nodes{Nodes: nodes})
			}))
			defer server.Close()
			admin, err := NewAdmin(server.URL, "", "test")
			require.NoError(t, err)
			o, complete, err := admin.Overview(t.Context())
			require.NoError(t, err)
			require.False(t, complete)
			require.Empty(t, o.Problems)
		})
	}
}

func TestDiscountWrites_KeepsLastingDifferences(t *testing.T) {
	t.Parallel()
	for follower, want := range map[uint64]api.ProblemCode{100: api.ProblemNodeLagging, 2000: api.ProblemNodeAhead} {
		later := pairOfNodes(1010, follower)
		discountWrites(pairOfNodes(1000, follower), later)
		require.Equal(t, want, verdict.Of(later).Problems[0].Code)
	}
}

// pairOfNodes returns a leader and a follower with their log indexes.
func pairOfNodes(leader, follower uint64) []api.NodeState {
	node := func(role string, index uint64) api.NodeState {
		return api.NodeState{
			Name: role, Role: role, Alive: true, Ready: true, Voter: true, LastIndex: index, AppliedIndex: index, Lag: max(leader, index) - index,
		}
	}
	return []api.NodeState{node("leader", leader), node("follower", follower)}
}
