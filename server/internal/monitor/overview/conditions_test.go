package overview

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

func condition(k *problem.Kind, about problem.Subject) problemapi.Condition {
	return problemapi.Condition{Kind: k.Name, Code: problemapi.CodeOf(k), Severity: problemapi.KindSeverity(k), Subject: about, Count: 1}
}

// onTwoNodes returns the problems of conditions that n1 and n2 both report.
func onTwoNodes(reader Reader, judged []api.Problem, conditions ...problemapi.Condition) []api.Problem {
	s := share{Conditions: conditions}
	return shorten(joinConditions([]fanout.Answer[share]{{Node: "n2", Value: s}, {Node: "n1", Value: s}}, described(judged), reader))
}

func TestConditions_OneCauseGivesOneRow(t *testing.T) {
	t.Parallel()
	leaderless := condition(problem.NoLeader, problem.Self())
	rows := onTwoNodes(Reader{Configs: naming.AllVisible(), Services: naming.AllVisible()}, nil, leaderless)
	require.Len(t, rows, 1)
	require.Contains(t, rows[0].Text, "on n1, n2")

	rows = onTwoNodes(Reader{
		Configs: naming.AllVisible(), Services: naming.AllVisible(),
	}, []api.Problem{{Code: api.ProblemNodeReadOnly, Node: "n1"}}, leaderless)
	require.Len(t, rows, 1)
	require.Equal(t, "n2", rows[0].Node)
	require.Empty(t, onTwoNodes(Reader{
		Configs: naming.AllVisible(), Services: naming.AllVisible(),
	}, []api.Problem{{Code: api.ProblemNoQuorum}}, leaderless))
	require.Len(t, onTwoNodes(Reader{
		Configs: naming.AllVisible(), Services: naming.AllVisible(),
	}, nil, leaderless, condition(problem.LogUnusable, problem.Self())), 1)
}

func TestConditions_ListAndCountOnlyWhatTheReaderMaySee(t *testing.T) {
	t.Parallel()
	var all []problemapi.Condition
	for n := range maxNamed + 5 {
		for _, namespace := range []string{"other", "own"} {
			k := naming.ServiceKey{Namespace: namespace, Group: "G", Name: strconv.Itoa(n)}
			all = append(all, condition(problem.RepeatedWarning, problem.Service(k)), condition(problem.RepeatedWarning, problem.Config(k)))
		}
	}
	rows := onTwoNodes(Reader{
		Services: naming.VisibleIf(func(k naming.ServiceKey) bool { return k.Namespace == "own" }),
		Configs:  naming.VisibleIf(func(naming.ServiceKey) bool { return false }),
	}, nil, all...)
	require.Len(t, rows, maxNamed+1)
	for _, p := range rows[:maxNamed] {
		require.Equal(t, "own", p.Namespace)
		require.Empty(t, p.DataID)
	}
	require.Equal(t, 5, rows[maxNamed].Count)
}

func TestConditions_TravelBetweenReleases(t *testing.T) {
	t.Parallel()
	later := problemapi.Condition{Kind: "later", Code: "new", Severity: api.SeverityDegraded, Params: map[string]string{"detail": "why"}}
	rows := onTwoNodes(Reader{Configs: naming.AllVisible(), Services: naming.AllVisible()}, nil, later)
	require.Equal(t, "a newer version reports later at n1, n2: why", rows[0].Text)
	require.Equal(t, api.SeverityDegraded, rows[0].Severity)
}
