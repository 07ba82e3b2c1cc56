package cluster_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"

	"rollcall/api"
)

func TestNodeDrain_ReachesTheNamedNode_AndWaits(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	n2, drains := mockNode(t, func() []api.NodeState {
		n := api.NodeState{Name: "n2", Self: true, Alive: true, Draining: true, Moving: max(0, 3-int(asked.Add(1)))}
		if n.SafeToStop = n.Moving == 0; !n.SafeToStop {
			n.Obstacles = []api.Obstacle{{Text: "n2 still has 1 gRPC connection"}}
		}
		return []api.NodeState{n}
	})
	n1, wrong := mockNode(t, func() []api.NodeState {
		return []api.NodeState{
			{Name: "n1", Self: true, Alive: true, Connections: 1}, {Name: "n2", Alive: true, Address: n2}, {Name: "n3", Alive: true, Address: n2},
		}
	})
	sh := clitest.New(t).With("ROLLCALL_SERVER", n1)
	drained := clitest.Result{Out: "n2 drained, and safe to stop\n", Notes: "waiting: n2 still has 1 gRPC connection\n"}
	require.Equal(t, drained, sh.OnTerminal().Run("node", "drain", "n2"))
	require.Equal(t, clitest.Result{Out: "n2 draining\n"}, sh.Run("node", "drain", "n2", "--wait=0"))
	require.ErrorContains(t, sh.Run("node", "drain", "n3").Err, "another node than n3 answers")
	for _, line := range []string{"node drain", "node drain --wait 1m", "node undrain", "node leave --wait 1m"} {
		sh.With("ROLLCALL_SERVER", n1+","+n2).Expect(line, 2, "there are 2 servers")
	}
	require.EqualValues(t, 2, drains.Load())
	require.Zero(t, wrong.Load())
	r := sh.Run("node", "drain", "--wait", "50ms")
	require.ErrorContains(t, r.Err, "not done after 50ms")
	require.Empty(t, r.Notes)
}

func TestNodeRemove_AsksOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	address, writes := mockNode(t, nil)
	sh := clitest.New(t).With("ROLLCALL_SERVER", address).OnTerminal()
	r := sh.Input("\n").Run("node", "remove", "n3")
	require.ErrorContains(t, r.Err, "not confirmed")
	require.Contains(t, r.Notes, "removes the node n3")
	require.Zero(t, writes.Load())
	sh.Input("Y\n").OK("node", "remove", "n3")
	done := clitest.Result{Out: "removed n3\n"}
	require.Equal(t, done, sh.Run("node", "remove", "n3", "--yes"))
	sh.Env.Terminals.Out = false
	require.Equal(t, done, sh.Run("node", "remove", "n3"))
	require.EqualValues(t, 3, writes.Load())
}

// mockNode answers with the states that nodes returns, and counts all other calls but GET.
func mockNode(t *testing.T, nodes func() []api.NodeState) (address string, writes *atomic.Int32) {
	t.Helper()
	writes = new(atomic.Int32)
	return clitest.MockNode(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			writes.Add(1)
		} else if strings.HasSuffix(r.URL.Path, "/nodes") {
			_ = json.NewEncoder(w).Encode(api.Nodes{Nodes: nodes()})
		}
	}), writes
}
