package overview

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

// member is the state of a node, with the messages behind its texts.
type member struct {
	*api.NodeState
	whyUnreachable, whyNotReady *api.Message
}

// membersOf returns members whose marks change the states. The nodes themselves report only text.
func membersOf(nodes []api.NodeState) (out []*member) {
	for k, n := range nodes {
		out = append(out, &member{&nodes[k], message.Plain(n.Unreachable), message.Plain(n.NotReady)})
	}
	return out
}

func (m *member) markUnreachable(why *api.Message) {
	m.Unreachable, m.whyUnreachable = message.Text(why), why
}

func (m *member) markNotReady(why *api.Message) {
	m.Ready, m.NotReady, m.whyNotReady = false, message.Text(why), why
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

// follows reports whether a voter that answers can use its log, and is in contact with the leader.
func follows(n api.NodeState) bool { return n.ReadOnly == "" && n.NoLeader == "" && !n.Stale }

func countVoters(nodes []*member) (t tally) {
	for _, n := range nodes {
		t.voters += len(n.FormerVoters)
		if n.Self {
			t.leaderless = n.NoLeader != ""
		}
		if n.Role == "leader" && n.Term >= t.leader.Term {
			t.leader = *n.NodeState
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
		if follows(*n.NodeState) {
			t.following++
		}
	}
	t.leaderless = t.leaderless || t.quorumLost() // Raft notices the loss only after a timeout
	return t
}

// judge returns the problems that follow from the states of the nodes, worst first, and how many further voters may
// fail before the quorum is lost.
func judge(nodes []*member) (problems []api.Problem, mayFail int) {
	t := countVoters(nodes)
	if !t.leaderless {
		mayFail = max(t.following-t.quorum(), 0)
	}
	problems = append(clusterProblems(nodes, t), lostData(nodes, t)...)
	for _, check := range nodeChecks() {
		for _, n := range nodes {
			for _, p := range check(n, t) {
				p.Node = cmp.Or(p.Node, n.Name)
				problems = append(problems, p)
			}
		}
	}
	return slices.Concat(problems, removed(nodes, t), differentProviders(nodes), mixedVersions(nodes)), mayFail
}

// LogsDiffer reports whether a follower seems to be ahead of the leader, or to lag. States of different ages
// give that result without a fault.
func LogsDiffer(nodes []api.NodeState) bool {
	problems, _ := judge(membersOf(nodes))
	return slices.ContainsFunc(problems, func(p api.Problem) bool {
		return p.Code == api.ProblemNodeAhead || p.Code == api.ProblemNodeLagging
	})
}

// clusterProblems returns the problems of the severity failing.
func clusterProblems(nodes []*member, t tally) (out []api.Problem) {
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
func lostData(nodes []*member, t tally) []api.Problem {
	lost := t.leader.DataLost
	fix := message.New("fix.restore")
	if t.leader.Name == "" {
		lost = slices.ContainsFunc(nodes, func(n *member) bool { return n.DataLost }) &&
			!slices.ContainsFunc(nodes, func(n *member) bool { return !n.DataLost })
		fix = message.New("fix.start-others")
	}
	if !lost {
		return nil
	}
	return []api.Problem{message.Problem(api.ProblemDataLost, message.New("cluster.data-lost"), fix)}
}

// removed reports the nodes that were removed automatically. They do not count for the quorum, so the cluster is safe.
func removed(nodes []*member, t tally) (out []api.Problem) {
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
func mixedVersions(nodes []*member) []api.Problem {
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
