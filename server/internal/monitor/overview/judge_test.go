package overview

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

type states = []api.NodeState

func sound(count int) (all states) {
	for n := range count {
		all = append(all, api.NodeState{
			Name: fmt.Sprint("n", n+1), Self: n == 0, Alive: true, Ready: true, Voter: n < maxVoters, Role: "follower", Leader: "n1", LastIndex: 9, Version: "2",
		})
	}
	all[0].Role = "leader"
	return all
}

func dead(name string) api.NodeState { return api.NodeState{Name: name, Role: "unknown", Voter: true} }

func TestJudge(t *testing.T) {
	for name, c := range map[string]struct {
		size    int
		change  func(states)
		word    string
		mayFail int
		want    []string // code and node
	}{
		"standalone":           {1, func(states) {}, "ok", 0, nil},
		"three":                {3, func(states) {}, "ok", 1, nil},
		"four":                 {4, func(states) {}, "ok", 1, nil},
		"seven, two replicate": {7, func(states) {}, "ok", 2, nil},
		"writes under way":     {3, func(n states) { n[1].Lag = maxLag }, "ok", 1, nil},
		"mixed versions":       {3, func(n states) { n[1].Version = "1" }, "ok", 1, []string{"mixed-versions "}},
		"dead voter":           {5, func(n states) { n[2] = dead("n3") }, "degraded", 1, []string{"dead-voter n3"}},
		"paused voter":         {3, func(n states) { n[2].Role = "unknown" }, "degraded", 0, []string{"dead-voter n3"}},
		"dead replica":         {6, func(n states) { n[5] = api.NodeState{Name: "n6", Role: "unknown"} }, "degraded", 2, []string{"node-down n6"}},
		"replaced, old vote":   {3, func(n states) { n[0].FormerVoters = []string{"n3"} }, "degraded", 0, []string{"dead-voter n3"}},
		"no vote yet":          {3, func(n states) { n[2].Voter = false }, "degraded", 0, []string{"node-no-vote n3"}},
		"above the leader":     {3, func(n states) { n[1].LastIndex++ }, "degraded", 1, []string{"node-ahead n2"}},
		"lagging":              {3, func(n states) { n[1].Lag = maxLag + 1 }, "degraded", 1, []string{"node-lagging n2"}},
		"stale":                {3, func(n states) { n[1].Stale = true }, "degraded", 0, []string{"node-no-leader n2"}},
		"read-only":            {3, func(n states) { n[1].ReadOnly, n[1].NoLeader = "full", "x" }, "degraded", 0, []string{"node-read-only n2"}},
		"other replica":        {3, func(n states) { n[1].Differs = 1 }, "degraded", 1, []string{"nodes-disagree n2"}},
		"late replica":         {3, func(n states) { n[1].Behind = []string{"n1"} }, "degraded", 1, []string{"nodes-disagree n2"}},
		"closed port":          {3, func(n states) { n[1].Unreachable = "is not reached" }, "degraded", 1, []string{"node-unreachable n2"}},
		"faulty secret":        {3, func(n states) { n[1].Warnings = []string{"x"} }, "degraded", 1, []string{"node-secret n2"}},
		"maintenance":          {3, func(n states) { n[0].Draining, n[0].Maintenance = true, true }, "ok", 1, nil},
		"worst first":          {3, func(n states) { n[0].Draining, n[2] = true, dead("n3") }, "degraded", 0, []string{"dead-voter n3", "node-not-ready n1"}},
		"undecryptable":        {3, func(n states) { n[1].Undecryptable = "x" }, "failing", 1, []string{"undecryptable "}},
		"election":             {3, func(n states) { n[0].NoLeader = "x" }, "failing", 0, []string{"no-leader "}},
		"two full disks": {
			3, func(n states) { n[1].ReadOnly, n[2].ReadOnly = "full", "full" }, "failing", 0, []string{"no-writable-quorum ", "node-read-only n2", "node-read-only n3"},
		},
		"mixed formats":         {3, func(n states) { n[0].Format, n[1].Format = 6, 4 }, "ok", 1, []string{"mixed-versions "}},
		"removed":               {4, func(n states) { n[3] = api.NodeState{Name: "n4", Removed: true} }, "ok", 1, []string{"node-removed n4"}},
		"lost data":             {1, func(n states) { n[0].DataLost = true }, "degraded", 0, []string{"data-lost "}},
		"data on its way":       {3, func(n states) { n[1].DataLost = true }, "ok", 1, nil},
		"above a former leader": {3, func(n states) { n[1].LastIndex, n[1].Term = 10, 1 }, "ok", 1, nil},
		"lost quorum": {
			3, func(n states) { n[0].NoLeader, n[1], n[2] = "x", dead("n2"), dead("n3") }, "failing", 0, []string{"no-quorum ", "dead-voter n2", "dead-voter n3"},
		},
		"leader that has not yet noticed the loss": {
			3, func(n states) { n[1].Role, n[2].Role = "unknown", "unknown" }, "failing", 0, []string{"no-quorum ", "dead-voter n2", "dead-voter n3"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			all := sound(c.size)
			c.change(all)
			v := overviewOf(all)
			var got []string
			for _, p := range v.Problems {
				got = append(got, string(p.Code)+" "+p.Node)
				require.NotEmpty(t, p.Remedy)
				require.Equal(t, p.Text, message.Text(p.TextMessage.Decode()))
				require.Equal(t, p.Remedy, message.Text(p.RemedyMessage.Decode()))
			}
			require.Equal(t, c.want, got)
			require.Equal(t, c.word, resultOf(v))
			require.Equal(t, c.mayFail, v.MayFail)
		})
	}
}

func TestOverview_WarningsLeaveTheClusterSafe(t *testing.T) {
	all := sound(3)
	all[2].Version = "1"
	o := overviewOf(all, api.Problem{Code: api.ProblemUnhealthy, Severity: api.SeverityWarning})
	require.True(t, o.Safe)
	require.Equal(t, "The cluster is safe, but 2 problems need attention.", o.Summary)
	require.Equal(t, api.ProblemUnhealthy, o.Problems[0].Code)
}

func TestJudge_RecommendsRemovalOnlyWithAQuorum(t *testing.T) {
	all := sound(6)
	all[4], all[5] = dead("n5"), api.NodeState{Name: "n6", Role: "unknown"}
	require.Contains(t, overviewOf(all).Problems[0].Remedy, "rollcall node remove n5")
	all[2], all[3] = dead("n3"), dead("n4")
	problems := overviewOf(all).Problems
	for _, p := range problems {
		require.NotContains(t, p.Remedy, "node remove")
	}
	require.Contains(t, problems[0].Remedy, "docs/operate/failures.md#recover-from-a-lost-majority")
}

func TestJudge_RecommendsNoRemovalOfANodeThatGossipReaches(t *testing.T) {
	all := sound(3)
	all[2].Role = "unknown"
	require.NotContains(t, overviewOf(all).Problems[0].Remedy, "node remove")
}

func TestJudge_RecommendsAnEmptyDirectoryOnlyForDataThatDiffers(t *testing.T) {
	const advice = "move its raft directory"
	for size, spare := range map[int]bool{2: false, 3: true} {
		all := sound(size)
		all[1].LastIndex++
		require.NotContains(t, overviewOf(all).Problems[0].Remedy, advice)
		all[1].AppliedIndex = all[1].LastIndex
		require.Equal(t, spare, strings.Contains(overviewOf(all).Problems[0].Remedy, advice))
	}
}

// Two of three nodes have started with empty disks.
func TestJudge_RefersToTheRecoveryWithoutAQuorum(t *testing.T) {
	for asked, formerVoters := range [][]string{{"n2", "n3"}, nil} {
		all := sound(3)
		for k := range all {
			all[k].Self, all[k].Role, all[k].NoLeader = k == asked, "follower", "x"
			if k > 0 {
				all[k].Voter, all[k].Ready, all[k].LastIndex, all[k].DataLost = false, false, 0, true
			}
		}
		all[asked].FormerVoters = formerVoters
		problems := overviewOf(all).Problems
		require.Len(t, problems, 3+len(formerVoters))
		for _, p := range problems {
			require.Contains(t, p.Remedy, "docs/operate/failures.md#recover-from-a-lost-majority")
			require.NotContains(t, p.Remedy, "wait")
		}
	}
}

// overviewOf returns the part of an overview that follows from the states of the nodes, with further problems.
func overviewOf(all states, further ...api.Problem) api.Overview {
	problems, mayFail := judge(membersOf(all))
	return summarize(all, mayFail, append(problems, further...))
}

// resultOf returns ok, degraded or failing.
func resultOf(o api.Overview) string {
	if o.Safe {
		return "ok"
	}
	return string(o.Problems[0].Severity)
}
