package cluster

import (
	"bytes"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestNodeTable_SaysWhatIsWrong(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	w := tabwriter.NewWriter(&out, 0, 4, 1, ' ', 0)
	writeNodes(w, []api.NodeState{
		{Name: "n1", Role: "follower", Term: 3, LastIndex: 7, Lag: 2, NotReady: "no vote yet"},
		{Name: "n2", Role: "leader", ReadOnly: "disk full"},
		{Name: "n3", Role: "follower", Stale: true},
		{Name: "n4", Role: "unknown", Unreachable: "does not answer calls"},
	}, nil, true)
	require.NoError(t, w.Flush())
	for _, want := range []string{
		`n1 +false +false +false +follower +false +3 +7 +2 +ok`, `n2 .* read-only`, `n3 .* stale`,
		`n4 +false +false +false +unknown +false +- +- +- +-`, `\(n1: no vote yet\)`, `\(n2: disk full\)`, `\(n4 does not answer calls\)`,
	} {
		require.Regexp(t, want, out.String())
	}
}

func TestClusterResult_FollowsTheProblemsOfTheServer(t *testing.T) {
	t.Parallel()
	type problems = []api.Problem
	at := func(code api.ProblemCode, node string) api.Problem {
		return api.Problem{Code: code, Severity: api.SeverityDegraded, Node: node, Text: string(code)}
	}
	noQuorum := api.Problem{Code: api.ProblemNoQuorum, Severity: api.SeverityFailing, Text: "no quorum"}
	warning := api.Problem{Code: api.ProblemMixedVersions, Severity: api.SeverityWarning}
	nodes := []api.NodeState{
		{Name: "n1", Ready: true}, {Name: "n2"}, {Name: "n3", Ready: true, Unreachable: "does not answer calls"},
	}
	const ok, look = "ok: the cluster has a quorum, and all nodes are ready", "degraded: the cluster has a quorum, but look at "
	for _, c := range []struct {
		all  problems
		want string
	}{
		{nil, ok},
		{problems{warning}, ok},
		{problems{at(api.ProblemNodeUnreachable, "n3"), at(api.ProblemNodeNotReady, "n2"), warning}, look + "n2, n3"},
		{problems{at(api.ProblemNodeLagging, "n1"), at(api.ProblemNodeLagging, ""), at(api.ProblemNodeSecret, "n1")}, look + "n1"},
		{problems{at(api.ProblemDeadVoter, "n2"), at(api.ProblemDataLost, "")}, "degraded: data-lost"},
		{problems{noQuorum, at(api.ProblemDeadVoter, "n2")}, "failing: no quorum"},
	} {
		word, why := clusterResult(nodes, nodeProblems(c.all))
		require.Equal(t, c.want, word+": "+why)
	}
	_, why := clusterResult([]api.NodeState{{Name: "n1"}, {Name: "n2", Removed: true}}, nil)
	require.Contains(t, why, "all remaining nodes")
}

func TestNodeTable_GivesTheReasonsThatNoRowShows(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	writeNodes(&out, []api.NodeState{{Name: "n1"}, {Name: "n2"}}, []api.Problem{
		{Code: api.ProblemNodeLagging, Node: "n1", Text: "n1 lags"},
		{Code: api.ProblemNodeNotReady, Node: "n2", Text: "n2 is not ready"},
	}, false)
	require.Contains(t, out.String(), "(n1 lags)")
	require.NotContains(t, out.String(), "n2 is not ready")
}
