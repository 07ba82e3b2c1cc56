// Package verdict judges a cluster by the states of its nodes. The overview of a node and the commands
// `status` and `node list` share it, so that they agree, also about nodes of an earlier release.
//
// All functions are pure.
package verdict

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
)

// OK is the word for a cluster without a problem of the severity failing or degraded.
const OK = "ok"

// Verdict is the judgement of a cluster.
type Verdict struct {
	Word     string // OK, or the worst severity
	Why      string
	MayFail  int           // further voters that may fail before the quorum is lost
	Problems []api.Problem // worst first
}

// Reason is the message of a text that the caller has put into the state of a node.
type Reason struct {
	Node    string
	Code    api.ProblemCode // node-unreachable for the field Unreachable, or node-not-ready for NotReady
	Message *api.Message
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
	reasons           []Reason
}

// reason returns the message of a text in the state of a node. The nodes themselves report only text.
func (t tally) reason(n api.NodeState, code api.ProblemCode, text string) *api.Message {
	for _, r := range t.reasons {
		if r.Node == n.Name && r.Code == code {
			return r.Message
		}
	}
	return message.Plain(text)
}

func (t tally) quorum() int { return t.voters/2 + 1 }

// quorumLost reports whether fewer than a majority of the voters answer.
func (t tally) quorumLost() bool { return t.voters > 0 && t.answering < t.quorum() }

// stuck reports whether waiting may never bring a leader. An empty node cannot vote, and does not
// know how many voters are missing.
func (t tally) stuck() bool {
	return t.quorumLost() || t.leaderless && t.leader.Name == "" && t.voters > 0 && len(t.empty) > 0
}

// Follows reports whether a voter that answers can use its log, and is in contact with the leader.
func Follows(n api.NodeState) bool { return n.ReadOnly == "" && n.NoLeader == "" && !n.Stale }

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
		}
		if Follows(n) {
			t.following++
		}
	}
	t.leaderless = t.leaderless || t.quorumLost() // Raft notices the loss only after a timeout
	return t
}

// Of judges a cluster as the node that answered sees it.
func Of(nodes []api.NodeState, reasons ...Reason) Verdict {
	t := count(nodes)
	t.reasons = reasons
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
				p.Node = cmp.Or(p.Node, n.Name)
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
	v.Problems = slices.Concat(v.Problems, gone, differentProviders(nodes), mixedVersions(nodes))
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
	add := func(code api.ProblemCode, text, fix *api.Message) {
		out = append(out, message.Problem(code, text, fix))
	}
	switch {
	case t.quorumLost():
		add(api.ProblemNoQuorum, message.New("cluster.no-quorum", "answering", t.answering, "voters", t.voters), quorumFix(t))
	case t.stuck():
		add(api.ProblemNoLeader, message.New("cluster.no-leader-no-data", "nodes", t.empty), quorumFix(t))
	case t.leaderless && t.voters == 0:
		add(api.ProblemNoLeader, message.New("cluster.no-leader"), message.New("fix.bootstrap"))
	case t.leaderless:
		add(api.ProblemNoLeader, message.New("cluster.no-leader"), message.New("fix.await-election"))
	case t.writable < t.answering && t.writable < t.quorum():
		add(api.ProblemNoWritableQuorum,
			message.New("cluster.no-writable-quorum", "writable", t.writable, "voters", t.voters), message.New("fix.free-disks"))
	}
	var undecryptable []string
	var advice string
	for _, n := range nodes {
		if n.Undecryptable != "" {
			undecryptable, advice = append(undecryptable, n.Name), n.Undecryptable
		}
	}
	if len(undecryptable) > 0 {
		add(api.ProblemUndecryptable, message.New("cluster.undecryptable", "nodes", undecryptable), message.Plain(advice))
	}
	return out
}

func quorumFix(t tally) *api.Message {
	if len(t.silent) == 0 {
		return message.New("fix.start-voters")
	}
	return message.New("fix.reconnect-voters", "nodes", t.silent)
}

// lostData reports a cluster that has started empty. A node that gets its data from the leader has lost nothing.
func lostData(nodes []api.NodeState, t tally) []api.Problem {
	lost := t.leader.DataLost
	fix := message.New("fix.restore")
	if t.leader.Name == "" {
		lost = slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.DataLost }) &&
			!slices.ContainsFunc(nodes, func(n api.NodeState) bool { return !n.DataLost })
		fix = message.New("fix.start-others")
	}
	if !lost {
		return nil
	}
	return []api.Problem{message.Problem(api.ProblemDataLost, message.New("cluster.data-lost"), fix)}
}

// removed reports the nodes that were removed automatically. They do not count for the quorum, so the cluster is safe.
func removed(nodes []api.NodeState, t tally) (out []api.Problem) {
	for _, n := range nodes {
		if n.Removed {
			p := message.Problem(api.ProblemNodeRemoved, message.New("node.removed", "node", n.Name), silenceFix(n, t))
			p.Node = n.Name
			out = append(out, p)
		}
	}
	return out
}

// mixedVersions also compares formats, because builds without a version stamp have the same version.
func mixedVersions(nodes []api.NodeState) []api.Problem {
	var versions []string
	var each []*api.Message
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
		format := ""
		if mixedFormats {
			format = message.NonZero(int(n.Format))
		}
		versions = append(versions, n.Version)
		each = append(each, message.New("node.version", "node", n.Name, "version", n.Version, "format", format))
	}
	if len(slices.Compact(versions)) < 2 && !mixedFormats {
		return nil
	}
	return []api.Problem{message.Problem(api.ProblemMixedVersions,
		message.New("cluster.mixed-versions", "versions", each), message.New("fix.finish-upgrade"))}
}

// Overview returns the part of an overview that follows from the nodes, with further problems and notices.
func Overview(nodes []api.NodeState, further []api.Problem, reasons ...Reason) api.Overview {
	v := Of(nodes, reasons...)
	return Summarize(nodes, v.MayFail, slices.Concat(v.Problems, further))
}

// Summarize returns an overview with the nodes, and all problems and notices in the order of the catalog.
func Summarize(nodes []api.NodeState, mayFail int, all []api.Problem) api.Overview {
	o := api.Overview{
		Safe: true, MayFail: mayFail, Nodes: nodes,
		Problems: []api.Problem{}, Namespaces: []api.Namespace{}, Services: []api.ServiceUsage{},
	}
	severities := []api.Severity{api.SeverityFailing, api.SeverityDegraded, api.SeverityWarning, api.SeverityNotice}
	for _, p := range slices.SortedStableFunc(slices.Values(all), func(a, b api.Problem) int {
		return cmp.Or(slices.Index(severities, a.Severity)-slices.Index(severities, b.Severity),
			problemapi.Rank(a.Code)-problemapi.Rank(b.Code))
	}) {
		if p.Severity == api.SeverityNotice {
			o.Notices = append(o.Notices, p)
			continue
		}
		o.Problems = append(o.Problems, p)
		o.Safe = o.Safe && p.Severity == api.SeverityWarning
	}
	for _, n := range nodes {
		o.Counts.Connections += n.Connections
	}
	failing := slices.IndexFunc(o.Problems, func(p api.Problem) bool { return problemapi.IsIncident(p.Code) && p.Service != "" })
	switch n := len(o.Problems); {
	case n > 0 && o.Problems[0].Severity == api.SeverityFailing:
		o.SummaryMessage = message.New("summary.failing", "problem", o.Problems[0].TextMessage.Decode())
	case !o.Safe:
		o.SummaryMessage = message.New("summary.degraded", "problem", o.Problems[0].TextMessage.Decode())
	case failing >= 0:
		o.SummaryMessage = message.New("summary.failing-service", "service", o.Problems[failing].Service, "more", message.NonZero(n-1))
	case n == 1:
		o.SummaryMessage = message.New("summary.one-problem")
	case n > 1:
		o.SummaryMessage = message.New("summary.problems", "count", n)
	default:
		o.SummaryMessage = message.New("summary.ok")
	}
	o.Summary = message.Text(o.SummaryMessage)
	return o
}
