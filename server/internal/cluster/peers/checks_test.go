package peers

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/service/checks"
)

// threeVoters is the store of n1 in a cluster in which n4 has no vote.
type threeVoters struct{ persistentStore }

func (threeVoters) State() raftstore.State {
	st := raftstore.State{ID: "id-n1"}
	for _, name := range []string{"n1", "n2", "n3", "n4"} {
		st.Servers = append(st.Servers, raftstore.Server{ID: "id-" + name, Name: name, Voter: name != "n4"})
	}
	return st
}

func TestCluster_OnlyVotersFormAQuorum(t *testing.T) {
	for alive, want := range map[string]bool{"n1": false, "n2": true, "n4": false, "n5": false} {
		c := &Cluster{members: nodes{alive: {Name: alive}}, persistent: threeVoters{}}
		_, quorum := c.Others()
		require.Equal(t, want, quorum, alive)
	}
}

// probeResults is a peer that answers each call with these results.
type probeResults []*peerpb.ProbeResult

func (r probeResults) Call(_ context.Context, _, _ string, _, reply proto.Message) error {
	reply.(*peerpb.ProbeReply).Results = r
	return nil
}

func TestCluster_ResultsOfOtherVersionsAreInconclusive(t *testing.T) {
	older := &Cluster{caller: probeResults{}}
	require.Equal(t, make([]checks.Result, 2), older.Probe(t.Context(), "n2", make([]checks.Instance, 2)))
	newer := &Cluster{caller: probeResults{{Class: 99}, {Class: uint32(checks.Failed)}}}
	require.Equal(t, []checks.Result{{}, {Class: checks.Failed}}, newer.Probe(t.Context(), "n2", make([]checks.Instance, 2)))
}
