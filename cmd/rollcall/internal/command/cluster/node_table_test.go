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
	}, true)
	require.NoError(t, w.Flush())
	for _, want := range []string{
		`n1 +false +false +false +follower +false +3 +7 +2 +ok`, `n2 .* read-only`, `n3 .* stale`,
		`n4 +false +false +false +unknown +false +- +- +- +-`, `\(n1: no vote yet\)`, `\(n2: disk full\)`, `\(n4 does not answer calls\)`,
	} {
		require.Regexp(t, want, out.String())
	}
}

func TestJudgeCluster(t *testing.T) {
	t.Parallel()
	type nodes = []api.NodeState
	dead := func(name string) api.NodeState { return api.NodeState{Name: name, Role: "unknown", Voter: true} }
	for want, change := range map[string]func(n nodes){
		"ok: the cluster has a quorum, and all nodes are ready":  func(nodes) {},
		"degraded: the cluster has a quorum, but look at n3":     func(n nodes) { n[2] = dead("n3") },
		"degraded: the cluster has a quorum, but look at n1":     func(n nodes) { n[0].ReadOnly = "full" },
		"degraded: the cluster has a quorum, but look at n1, n2": func(n nodes) { n[0].Ready, n[1].Warnings = false, []string{"secret"} },
		"failing: n2 cannot decrypt stored data":                 func(n nodes) { n[1].Undecryptable = "sealed" },
		"failing: no leader; persistent writes fail":             func(n nodes) { n[0].NoLeader = "none is elected" },
		"failing: no quorum, 1 of 3 voting nodes answer; persistent writes fail": func(n nodes) {
			n[0].Leader, n[1], n[2] = "", dead("n2"), dead("n3")
		},
		"failing: 1 of 3 voting nodes can use their log; persistent writes fail": func(n nodes) { n[0].ReadOnly, n[2] = "full", dead("n3") },
	} {
		var all nodes
		for _, name := range []string{"n1", "n2", "n3"} {
			all = append(all, api.NodeState{Name: name, Self: name == "n1", Alive: true, Ready: true, Voter: true, Role: "follower", Leader: "n2"})
		}
		change(all)
		word, why := judgeCluster(all)
		require.Equal(t, want, word+": "+why)
	}
}

func TestNodeTable_GivesAReasonForEachNodeOfTheVerdict(t *testing.T) {
	t.Parallel()
	var all []api.NodeState
	for _, name := range []string{"n1", "n2", "n3"} {
		all = append(all, api.NodeState{Name: name, Self: name == "n1", Alive: true, Ready: true, Voter: true, Role: "follower", Leader: "n1"})
	}
	all[1].Behind, all[2].Lag = []string{"n1"}, 1000
	var out strings.Builder
	writeNodes(&out, all, false)
	require.Contains(t, out.String(), "(n2 lacks the latest ephemeral instances of n1)")
	require.Contains(t, out.String(), "(n3 lags 1000 log entries behind the leader)")
}
