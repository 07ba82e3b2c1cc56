package overview

import (
	"encoding/json"
	"errors"
	"flag"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

var update = flag.Bool("update", false, "rewrite testdata/broken.json")

// The browser tests of the console show this file, to check that each problem is translated.
func TestOverview_OfBrokenClusters_EqualsTheGoldenFile(t *testing.T) {
	const path = "testdata/broken.json"
	got, err := json.MarshalIndent(brokenOverviews(), "", "\t")
	require.NoError(t, err)
	if *update {
		require.NoError(t, os.WriteFile(path, append(got, '\n'), 0o600))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	require.JSONEq(t, string(want), string(got), "run this test with -update")
}

// withFaults returns the states of a leader and of followers, one for each fault.
func withFaults(faults ...func(*api.NodeState)) []api.NodeState {
	sound := api.NodeState{Name: "n", Alive: true, Ready: true, Voter: true, Role: "follower", Leader: "n", LastIndex: 9, Version: "2"}
	nodes := []api.NodeState{sound}
	nodes[0].Self, nodes[0].Role = true, "leader"
	for k, fault := range faults {
		n := sound
		n.Name += string(rune('1' + k))
		fault(&n)
		nodes = append(nodes, n)
	}
	return nodes
}

// brokenOverviews returns the overviews of clusters that would take long to break, and the problems that
// need hours, certificates or full disks.
func brokenOverviews() []api.Overview {
	type state = api.NodeState
	dead := func(n *state) { *n = state{Name: n.Name, Role: "unknown", Voter: true} }
	full := func(n *state) { n.ReadOnly = "no space left on device" }
	fault, since := errors.New("an error of a library"), time.Date(2026, time.March, 2, 9, 0, 0, 0, time.UTC)
	warning := func(code api.ProblemCode, text, fix *api.Message) api.Problem {
		return message.Problem(code, text, fix)
	}
	const command = "rollcall checks orders"
	slow := []api.Problem{
		warning(api.ProblemIncomplete, message.New("cluster.incomplete", "nodes", "n1"), message.New("fix.repeat-status")),
		warning(api.ProblemLinkGone, message.New("link.gone", "since", since, "instances", 2, "count", 1, "services", "orders"),
			message.New("fix.start-link", "from", "nacos:8848")),
		warning(api.ProblemInstancesLost,
			message.New("service.lost-or-scaled", "problem", message.New("service.lost", "inTraffic", 1, "count", 3, "since", since)),
			message.New("fix.replace-lost", "events", command, "dismiss", command)),
		warning(api.ProblemInstancesRestarting, message.New("service.restarting", "count", 1, "address", "10.0.0.7:80", "since", since),
			message.New("fix.stop-restarts", "events", command)),
		warning(api.ProblemHistoryQuota, message.New("limit.history", "usedMB", 5, "limitMB", 4, "previousMB", 3), message.New("fix.shrink-history")),
		warning(api.ProblemCheckStarting, message.New("service.check-starting", "count", 1),
			message.New("fix.repair-release", "command", command)),
		warning(api.ProblemCheckMisconfigured, message.New("service.check-misconfigured", "count", 1), message.New("fix.correct-check", "command", command)),
		warning(api.ProblemCheckUnreachable, message.New("service.check-unreachable", "count", 1), message.New("fix.reach-instances", "command", command)),
		warning(api.ProblemCheckDisputed, message.New("service.check-disputed", "count", 1), message.New("fix.check-network", "command", command)),
		warning(api.ProblemOldDrain,
			message.New("service.old-drain", "count", 1, "address", "10.0.0.7:80", "since", since, "actor", message.Actor("local admin")),
			message.New("fix.end-drain", "command", command)),
		warning(api.ProblemDNSName, message.New("service.dns-name", "other", "Orders"), message.New("fix.rename-service", "command", command)),
		warning(api.ProblemDNSNamespace, message.New("dns.unused", "namespace", "shop"), message.New("fix.correct-dns")),
		warning(api.ProblemCertificate, message.New("node.certificate", "node", "n", "detail", fault), message.New("fix.renew-certificate")),
		warning(api.ProblemProviderDown, message.New("providers.down", "node", "n", "provider", "corp"), message.New("fix.test-provider", "provider", "corp")),
		warning(api.ProblemAuditLog, message.New("node.audit-log", "node", "n", "detail", fault), message.New("fix.free-audit-log")),
	}
	lost := withFaults()
	lost[0].DataLost = true
	return []api.Overview{
		overviewOf(lost, slow...),
		overviewOf(withFaults(dead, dead)),
		overviewOf(withFaults(full, full)),
		overviewOf(withFaults(func(n *state) { n.Stale = true }, func(n *state) { n.LastIndex++ }, func(n *state) { n.Lag = 1 << 20 },
			func(n *state) {
				n.Differs, n.Version, n.Unreachable = 1, "1", "does not answer calls at its peer port 10.0.0.4:7848"
			},
			func(n *state) { *n = state{Name: n.Name, Role: "unknown"} }, func(n *state) { *n = state{Name: n.Name, Removed: true} })),
		overviewOf(withFaults(func(n *state) { n.Voter, n.Warnings = false, []string{fault.Error()} },
			func(n *state) { n.Ready, n.NotReady = false, "not ready: local data is not complete" },
			func(n *state) { n.Undecryptable = "this node cannot decrypt configurations" },
			func(n *state) { n.Draining, n.Maintenance = true, true })),
		overviewOf(withFaults(func(n *state) { n.Providers = []string{"corp:1"} }, func(n *state) { n.Providers = []string{"corp:2"} })),
		overviewOf([]state{{Name: "n", Self: true, Alive: true, Voter: true, Role: "candidate", LastIndex: 9, NoLeader: "no leader"}}),
	}
}
