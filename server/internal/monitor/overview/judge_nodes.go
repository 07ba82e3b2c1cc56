package overview

import (
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

const (
	// maxLag is the number of log entries that a follower may lack while writes are under way.
	maxLag = 250
	// maxVoters is the number of nodes that get a vote; further ones only replicate.
	maxVoters = 5
)

// nodeCheck returns the problems of one kind that a node has. Most have the severity degraded.
type nodeCheck func(n *member, t tally) []api.Problem

// nodeChecks returns all checks, the one for the worst problem first.
func nodeChecks() []nodeCheck {
	return []nodeCheck{deadVoters, down, ahead, readOnly, leaderless, lagging, disagreeing, unreachable, notReady, voteless, secrets}
}

// when returns one problem if the condition is true.
func when(condition bool, code api.ProblemCode, text, fix *api.Message) []api.Problem {
	if !condition {
		return nil
	}
	return []api.Problem{message.Problem(code, text, fix)}
}

func silence(n *member) *api.Message {
	switch {
	case !n.Alive:
		return message.New("node.down", "node", n.Name)
	case n.Unreachable == "":
		return message.New("node.silent", "node", n.Name)
	}
	return message.New("node.unreachable", "node", n.Name, "reason", message.Plain(n.Unreachable))
}

// silenceFix recommends a removal only if it can succeed: it needs a quorum, and a node that gossip has lost.
func silenceFix(n *member, t tally) *api.Message {
	switch {
	case t.stuck():
		return message.New("fix.reconnect-no-quorum", "node", n.Name)
	case n.Alive:
		return message.New("fix.check-peer-port", "node", n.Name)
	}
	return message.New("fix.reconnect-or-remove", "node", n.Name)
}

// awaitLeader returns a fix that relies on the leader, unless there may never be one.
func awaitLeader(t tally, fix *api.Message) *api.Message {
	if t.stuck() {
		return message.New("fix.regain-quorum")
	}
	return fix
}

func deadVoters(n *member, t tally) []api.Problem {
	out := when(n.Voter && !n.Answers(), api.ProblemDeadVoter, message.New("node.dead-voter", "state", silence(n)), silenceFix(n, t))
	for _, name := range n.FormerVoters {
		p := message.Problem(api.ProblemDeadVoter,
			message.New("node.former-voter", "node", name), awaitLeader(t, message.New("fix.await-removal")))
		p.Node = name
		out = append(out, p)
	}
	return out
}

func down(n *member, t tally) []api.Problem {
	return when(!n.Voter && !n.Answers() && !n.Removed, api.ProblemNodeDown, silence(n), silenceFix(n, t))
}

// ahead relies on the follower's state being older than the leader's. Only applied entries show that the data
// differs: a leader replaces the others.
func ahead(n *member, t tally) []api.Problem {
	fix := message.New("fix.await-write")
	switch {
	case n.AppliedIndex <= t.leader.LastIndex:
	case t.following > t.quorum():
		fix = message.New("fix.save-and-reset", "address", n.Address)
	default:
		fix = message.New("fix.save-and-keep", "address", n.Address)
	}
	isAhead := n.Role == "follower" && t.leader.Name != "" && n.Term <= t.leader.Term && n.LastIndex > t.leader.LastIndex
	return when(isAhead, api.ProblemNodeAhead,
		message.New("node.ahead", "node", n.Name, "index", n.LastIndex, "leaderIndex", t.leader.LastIndex, "leader", t.leader.Name),
		awaitLeader(t, fix))
}

func readOnly(n *member, _ tally) []api.Problem {
	return when(n.ReadOnly != "", api.ProblemNodeReadOnly,
		message.New("node.read-only", "node", n.Name, "detail", n.ReadOnly), message.New("fix.free-disk", "node", n.Name))
}

// leaderless leaves out nodes whose cause another problem names.
func leaderless(n *member, t tally) []api.Problem {
	return when(!t.leaderless && n.ReadOnly == "" && (n.NoLeader != "" || n.Stale), api.ProblemNodeNoLeader,
		message.New("node.no-leader", "node", n.Name), message.New("fix.check-raft-port", "address", n.RaftAddress))
}

func lagging(n *member, t tally) []api.Problem {
	return when(n.Lag > maxLag, api.ProblemNodeLagging,
		message.New("node.lagging", "node", n.Name, "count", n.Lag), awaitLeader(t, message.New("fix.await-catch-up")))
}

func disagreeing(n *member, _ tally) []api.Problem {
	return append(
		when(n.Differs > 0, api.ProblemNodesDisagree,
			message.New("node.disagrees", "node", n.Name, "count", n.Differs), message.New("fix.await-repair", "node", n.Name)),
		when(len(n.Behind) > 0, api.ProblemNodesDisagree,
			message.New("node.behind", "node", n.Name, "peers", n.Behind), message.New("fix.check-gossip-ports"))...)
}

func unreachable(n *member, _ tally) []api.Problem {
	return when(n.Answers() && n.Unreachable != "", api.ProblemNodeUnreachable,
		message.New("node.unreachable", "node", n.Name, "reason", n.whyUnreachable), message.New("fix.open-port"))
}

func notReady(n *member, t tally) []api.Problem {
	if n.Answers() && n.Draining {
		code := api.ProblemNodeDraining
		if !n.Maintenance || n.Has(api.ObstacleQuorum) {
			code = api.ProblemNodeNotReady
		}
		return when(true, code,
			message.New("node.draining", "node", n.Name),
			message.New("fix.undrain-node", "node", n.Name, "address", n.Address))
	}
	fix := awaitLeader(t, message.New("fix.await-start"))
	if n.ReadOnly != "" {
		fix = message.New("fix.free-disk", "node", n.Name)
	}
	return when(n.Answers() && !n.Ready, api.ProblemNodeNotReady,
		message.New("node.not-ready", "node", n.Name, "reason", n.whyNotReady), fix)
}

func voteless(n *member, t tally) []api.Problem {
	return when(n.Answers() && n.Ready && !n.Voter && !t.leaderless && t.answering < maxVoters, api.ProblemNodeNoVote,
		message.New("node.no-vote", "node", n.Name), message.New("fix.await-vote"))
}

func secrets(n *member, _ tally) []api.Problem {
	return when(len(n.Warnings) > 0, api.ProblemNodeSecret,
		message.New("node.secret", "node", n.Name, "detail", strings.Join(n.Warnings, "; ")), message.New("fix.correct-secret", "node", n.Name))
}
