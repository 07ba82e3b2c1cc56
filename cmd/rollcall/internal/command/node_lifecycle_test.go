package command

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

func TestNodeDrain_ReachesTheNamedNode_AndWaitsOnATerminal(t *testing.T) {
	var asked atomic.Int32
	n2, drains := mockNode(t, func() []api.NodeState {
		return []api.NodeState{{Name: "n2", Self: true, Alive: true, Moving: max(0, 3-int(asked.Add(1)))}}
	})
	n1, wrong := mockNode(t, func() []api.NodeState {
		return []api.NodeState{{Name: "n1", Self: true, Alive: true, Connections: 1}, {Name: "n2", Alive: true, Address: n2}, {Name: "n3", Alive: true, Address: n2}}
	})
	t.Setenv("ROLLCALL_SERVER", n1)
	require.Equal(t, cliOutcome{"n2 drained\n", "waiting: n2 still has 1 gRPC connections\n", nil}, typed(t, cli.Terminals{true, true, true}, "", "node", "drain", "n2"))
	require.Equal(t, cliOutcome{out: "n2 draining\n"}, piped(t, "node", "drain", "n2"))
	require.ErrorContains(t, piped(t, "node", "drain", "n3").err, "another node than n3 answers")
	require.EqualValues(t, 2, drains.Load())
	require.Zero(t, wrong.Load())
	s := piped(t, "node", "drain", "--wait", "50ms")
	require.ErrorContains(t, s.err, "not done after 50ms")
	require.Empty(t, s.errs)
}

func TestNodeRemove_AsksOnlyOnATerminal(t *testing.T) {
	address, writes := mockNode(t, nil)
	t.Setenv("ROLLCALL_SERVER", address)
	terminal := cli.Terminals{true, true, true}
	s := typed(t, terminal, "\n", "node", "remove", "n3")
	require.ErrorContains(t, s.err, "not confirmed")
	require.Contains(t, s.errs, "removes the node n3")
	require.Zero(t, writes.Load())
	require.NoError(t, typed(t, terminal, "Y\n", "node", "remove", "n3").err)
	done := cliOutcome{out: "removed n3\n"}
	require.Equal(t, done, typed(t, terminal, "", "node", "remove", "n3", "--yes"))
	require.Equal(t, done, typed(t, cli.Terminals{In: true, Err: true}, "", "node", "remove", "n3"))
	require.EqualValues(t, 3, writes.Load())
}
