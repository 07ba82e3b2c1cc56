// Package verdict judges a cluster by the states of its nodes. The overview of a node and the commands
// `status` and `node list` share it, so that they agree, also about nodes of an earlier release.
//
// All functions are pure.
package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
)

// OK is the word for a cluster without a problem of the severity failing or degraded.
const OK = "ok"

// recovery is the section of the manual for a cluster that cannot regain its quorum.
const recovery = "docs/backup.md#recover-from-a-lost-majority"

// Verdict is the judgement of a cluster.
type Verdict struct {
	Word     string // OK, or the worst severity
	Why      string
	MayFail  int           // further voters that may fail before the quorum is lost
	Problems []api.Problem // worst first
}

// tally counts the voters of a cluster.
type tally struct {
	voters, answering int
	writable          int // answer, and can use their log
	following         int // writable, and in contact with the leader
	leaderless        bool
	leader            api.NodeState // zero: none has answered
	silent            []string      // voters that do not answer
	empty             []string      // nodes that answer, and have no Raft log
}

func (t tally) quorum() int { return t.voters/2 + 1 }

// quorumLost reports whether fewer than a majority of the voters answer.
func (t tally) quorumLost() bool { return t.voters > 0 && t.answering < t.quorum() }

// stuck reports whether waiting may never bring a leader. An empty node cannot vote, and does not
// know how many voters are missing.
func (t tally) stuck() bool {
	return t.quorumLost() || t.leaderless && t.leader.Name == "" && t.voters > 0 && len(t.empty) > 0
}

func count(nodes []api.NodeState) (t tally) {
	for _, n := range nodes {
		t.voters += len(n.FormerVoters)
		if n.Self {
			t.leaderless = n.NoLeader != "" || n.Leader == "" && len(n.Secrets) == 0 // earlier versions report neither
		}
		if n.Role == "leader" && n.Term >= t.leader.Term {
			t.leader = n
		}
		if !n.Voter {
			if n.Answers() && n.LastIndex == 0 {
				t.empty = append(t.empty, n.Name)
			}
			continue
		}
		t.voters++
		if !n.Answers() {
			t.silent = append(t.silent, n.Name)
			continue
		}
		t.answering++
		if n.ReadOnly == "" {
			t.writable++
			if n.NoLeader == "" && !n.Stale {
				t.following++
			}
		}
	}
	t.leaderless = t.leaderless || t.quorumLost() // Raft notices the loss only after a timeout
	return t
}

// Of judges a cluster as the node that answered sees it.
func Of(nodes []api.NodeState) Verdict {
	t := count(nodes)
	v := Verdict{Word: OK, Why: "the cluster has a quorum, and all nodes are ready", Problems: clusterProblems(nodes, t)}
	if !t.leaderless {
		v.MayFail = max(t.following-t.quorum(), 0)
	}
	failing, lost := len(v.Problems) > 0, lostData(nodes, t)
	v.Problems = append(v.Problems, lost...)
	var impaired []string
	for _, check := range nodeChecks() {
		for _, n := range nodes {
			for _, p := range check(n, t) {
				p.Severity, p.Node = api.SeverityDegraded, cmp.Or(p.Node, n.Name)
				v.Problems, impaired = append(v.Problems, p), append(impaired, p.Node)
			}
		}
	}
	slices.Sort(impaired)
	gone := removed(nodes, t)
	switch {
	case failing:
		v.Word, v.Why = string(api.SeverityFailing), v.Problems[0].Text
	case len(lost) > 0:
		v.Word, v.Why = string(api.SeverityDegraded), lost[0].Text
	case len(impaired) > 0:
		v.Word, v.Why = string(api.SeverityDegraded), "the cluster has a quorum, but look at "+strings.Join(slices.Compact(impaired), ", ")
	case len(gone) > 0:
		v.Why = "the cluster has a quorum, and all remaining nodes are ready"
	}
	v.Problems = slices.Concat(v.Problems, gone, mixedVersions(nodes))
	return v
}

// LogsDiffer reports whether a follower seems to be ahead of the leader, or to lag. States of different ages
// give that result without a fault.
func LogsDiffer(nodes []api.NodeState) bool {
	return slices.ContainsFunc(Of(nodes).Problems, func(p api.Problem) bool {
		return p.Code == api.ProblemNodeAhead || p.Code == api.ProblemNodeLagging
	})
}

// clusterProblems returns the problems of the severity failing.
func clusterProblems(nodes []api.NodeState, t tally) (out []api.Problem) {
	add := func(code api.ProblemCode, remedy, format string, args ...any) {
		out = append(out, api.Problem{Code: code, Severity: api.SeverityFailing, Text: fmt.Sprintf(format, args...), Remedy: remedy})
	}
	switch {
	case t.quorumLost():
		add(api.ProblemNoQuorum, quorumRemedy(t), "no quorum, %d of %d voting nodes answer; persistent writes fail", t.answering, t.voters)
	case t.stuck():
		add(api.ProblemNoLeader, quorumRemedy(t), "no leader, and no data on %s; persistent writes fail", strings.Join(t.empty, ", "))
	case t.leaderless && t.voters == 0:
		add(api.ProblemNoLeader, "start all nodes of --bootstrap-expect, and check --join", "no leader; persistent writes fail")
	case t.leaderless:
		add(api.ProblemNoLeader, "wait for the election; if this lasts, check the Raft ports and the disks of the nodes", "no leader; persistent writes fail")
	case t.writable < t.answering && t.writable < t.quorum():
		add(api.ProblemNoWritableQuorum, "free disk space on the read-only nodes, or repair their disks",
			"%d of %d voting nodes can use their log; persistent writes fail", t.writable, t.voters)
	}
	var sealed []string
	var advice string
	for _, n := range nodes {
		if n.Undecryptable != "" {
			sealed, advice = append(sealed, n.Name), n.Undecryptable
		}
	}
	if len(sealed) > 0 {
		add(api.ProblemUndecryptable, advice, "%s cannot decrypt stored data", strings.Join(sealed, ", "))
	}
	return out
}

func quorumRemedy(t tally) string {
	if len(t.silent) == 0 {
		return "start the voting nodes with their data directories; if a majority of those is lost, see " + recovery
	}
	return "start or reconnect " + strings.Join(t.silent, ", ") + "; if they are gone for good, see " + recovery
}

// lostData reports a cluster that has started empty. A node that gets its data from the leader has lost nothing.
func lostData(nodes []api.NodeState, t tally) []api.Problem {
	lost := t.leader.DataLost
	remedy := "restore a backup with `rollcall snapshot restore FILE`; to put the directory back or to continue without the data, " +
		"see docs/failures.md#lost-data"
	if t.leader.Name == "" {
		lost = slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.DataLost }) &&
			!slices.ContainsFunc(nodes, func(n api.NodeState) bool { return !n.DataLost })
		remedy = "start the other nodes; if none has the data, see docs/failures.md#lost-data"
	}
	if !lost {
		return nil
	}
	return []api.Problem{{
		Code: api.ProblemDataLost, Severity: api.SeverityDegraded, Remedy: remedy,
		Text: "the raft directory was lost: the previous users, configurations and persistent instances are missing",
	}}
}

// removed reports the nodes that were removed automatically. They do not count for the quorum, so the cluster is safe.
func removed(nodes []api.NodeState, t tally) (out []api.Problem) {
	for _, n := range nodes {
		if n.Removed {
			out = append(out, api.Problem{
				Code: api.ProblemNodeRemoved, Severity: api.SeverityWarning, Node: n.Name, Remedy: silenceRemedy(n, t),
				Text: n.Name + " was removed automatically and may still serve clients, so waits for drains and configurations fail",
			})
		}
	}
	return out
}

// mixedVersions also compares formats, because builds without a version stamp have the same version.
func mixedVersions(nodes []api.NodeState) []api.Problem {
	var versions, each []string
	var formats []uint32
	for _, n := range nodes {
		if n.Format != 0 {
			formats = append(formats, n.Format)
		}
	}
	mixedFormats := len(slices.Compact(formats)) > 1
	for _, n := range nodes {
		if n.Version == "" {
			continue
		}
		text := n.Name + " " + n.Version
		if mixedFormats && n.Format != 0 {
			text += fmt.Sprintf(" (format %d)", n.Format)
		}
		versions, each = append(versions, n.Version), append(each, text)
	}
	if len(slices.Compact(versions)) < 2 && !mixedFormats {
		return nil
	}
	return []api.Problem{{
		Code: api.ProblemMixedVersions, Severity: api.SeverityWarning, Text: "the nodes run different versions: " + strings.Join(each, ", "),
		Remedy: "finish the upgrade, with `rollcall status --wait` after each node",
	}}
}

// Overview returns the part of an overview that follows from the nodes, with further problems of the
// severity warning.
func Overview(nodes []api.NodeState, warnings []api.Problem) api.Overview {
	v := Of(nodes)
	o := api.Overview{Safe: v.Word == OK, MayFail: v.MayFail, Nodes: nodes, Namespaces: []api.Namespace{}, Services: []api.ServiceUsage{}}
	at := len(v.Problems)
	if at > 0 && v.Problems[at-1].Code == api.ProblemMixedVersions {
		at--
	}
	o.Problems = slices.Insert(append([]api.Problem{}, v.Problems...), at, warnings...)
	for _, n := range nodes {
		o.Counts.Connections += n.Connections
	}
	switch n := len(o.Problems); {
	case !o.Safe:
		o.Summary = fmt.Sprintf("The cluster is %s: %s.", v.Word, o.Problems[0].Text)
	case n == 1:
		o.Summary = "The cluster is safe, but 1 problem needs attention."
	case n > 1:
		o.Summary = fmt.Sprintf("The cluster is safe, but %d problems need attention.", n)
	default:
		o.Summary = "Everything is all right."
	}
	return o
}
