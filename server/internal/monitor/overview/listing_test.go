package overview

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/server/internal/cluster/fanout"
)

func TestListing_NeitherAnExplainedConditionNorASilentNodeLooksLikeAnEnd(t *testing.T) {
	t.Parallel()
	k := problem.SnapshotFailed
	condition := problemapi.Condition{Kind: k.Name, Code: problemapi.CodeOf(k), Severity: problemapi.KindSeverity(k)}
	shares := []fanout.Answer[share]{{Node: "n1", Value: share{Conditions: []problemapi.Condition{condition}}}, {Node: "n2", Value: share{Recovering: true}}}
	list := func(judged ...finding) Listing {
		l := new(Latest)
		shown := joinConditions(shares, judged, unrestricted())
		l.store(time.Now(), gathered{findings: shown, explained: explainedConditions(shares, shown), silent: silentNodes(nil, shares, []string{"n3"})})
		return l.Listing()
	}
	shown, explained := list(), list(finding{group: group{code: api.ProblemNodeReadOnly}})
	require.Len(t, shown.Problems, 1)
	require.True(t, shown.Problems[0].Alarming)
	require.False(t, explained.Problems[0].Alarming)
	require.Equal(t, shown.Problems[0].Key, explained.Problems[0].Key)
	require.Equal(t, Evidence{Nodes: []string{"n1"}, Delay: k.Delay}, shown.Problems[0].Evidence)

	require.True(t, shown.Heard(shown.Problems[0].Evidence))
	for _, nodes := range [][]string{{"n2"}, {"n1", "n3"}, nil} {
		require.False(t, shown.Heard(Evidence{Nodes: nodes}), nodes)
	}
}
