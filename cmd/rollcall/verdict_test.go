package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestVerdict(t *testing.T) {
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
		word, why := verdict(all)
		require.Equal(t, want, word+": "+why)
	}
}

func TestNodeTable_GivesAReasonForEachNodeOfTheVerdict(t *testing.T) {
	var all []api.NodeState
	for _, name := range []string{"n1", "n2", "n3"} {
		all = append(all, api.NodeState{Name: name, Self: name == "n1", Alive: true, Ready: true, Voter: true, Role: "follower", Leader: "n1"})
	}
	all[1].Behind, all[2].Lag = []string{"n1"}, 1000
	var out strings.Builder
	nodeTable(&out, all, false)
	require.Contains(t, out.String(), "(n2 lacks the latest ephemeral instances of n1)")
	require.Contains(t, out.String(), "(n3 lags 1000 log entries behind the leader)")
}
