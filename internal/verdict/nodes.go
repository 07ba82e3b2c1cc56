package verdict

import (
	"cmp"
	"fmt"
	"strings"

	"rollcall/api"
)

const (
	// maxLag is the number of log entries that a follower may lack while writes are under way.
	maxLag = 250
	// maxVoters is the number of nodes that get a vote; further ones only replicate.
	maxVoters = 5
)

// nodeCheck returns the problems of one kind that a node has. They have the severity degraded.
type nodeCheck func(n api.NodeState, t tally) []api.Problem

// nodeChecks returns all checks, the one for the worst problem first.
func nodeChecks() []nodeCheck {
	return []nodeCheck{deadVoters, down, ahead, readOnly, leaderless, lagging, disagreeing, unreachable, notReady, voteless, secrets}
}

// when returns one problem if the condition holds.
func when(condition bool, code api.ProblemCode, text, remedy string) []api.Problem {
	if !condition {
		return nil
	}
	return []api.Problem{{Code: code, Text: text, Remedy: remedy}}
}

func silence(n api.NodeState) string {
	if n.Alive {
		return n.Name + " " + cmp.Or(n.Unreachable, "does not answer")
	}
	return n.Name + " is down"
}

// silenceRemedy recommends a removal only if it can succeed: it needs a quorum, and a node that gossip has lost.
func silenceRemedy(n api.NodeState, t tally) string {
	switch {
	case t.stuck():
		return "start or reconnect " + n.Name + "; no node can be removed without a quorum, see " + recovery
	case n.Alive:
		return "check that " + n.Name + " runs, and that its peer port is open"
	}
	return "start or reconnect " + n.Name + "; if it is gone for good, run `rollcall node remove " + n.Name + "`"
}

// awaitLeader returns a fix that relies on the leader, unless there may never be one.
func awaitLeader(t tally, remedy string) string {
	if t.stuck() {
		return "this needs a quorum: start the voting nodes with their data, or see " + recovery
	}
	return remedy
}

func deadVoters(n api.NodeState, t tally) []api.Problem {
	out := when(n.Voter && !n.Answers(), api.ProblemDeadVoter, silence(n)+" and still counts for the quorum", silenceRemedy(n, t))
	for _, name := range n.FormerVoters {
		out = append(out, api.Problem{
			Code: api.ProblemDeadVoter, Node: name, Text: "a former member " + name + " still counts for the quorum",
			Remedy: awaitLeader(t, "wait: the leader removes it once its replacement is healthy"),
		})
	}
	return out
}

func down(n api.NodeState, t tally) []api.Problem {
	return when(!n.Voter && !n.Answers() && !n.Removed, api.ProblemNodeDown, silence(n), silenceRemedy(n, t))
}

// ahead relies on the follower's state being older than the leader's. Only applied entries show that the data
// differs: a leader replaces the others.
func ahead(n api.NodeState, t tally) []api.Problem {
	remedy := "wait: the next persistent write replaces these entries"
	switch {
	case n.AppliedIndex <= t.leader.LastIndex:
	case t.following > t.quorum():
		remedy = "save its data with `rollcall snapshot save FILE --stale --server " + n.Address + "`, " +
			"then stop it, move its raft directory away, and start it"
	default:
		remedy = "save its data with `rollcall snapshot save FILE --stale --server " + n.Address + "`, and keep it running: the quorum needs it"
	}
	return when(n.Role == "follower" && t.leader.Name != "" && n.Term <= t.leader.Term && n.LastIndex > t.leader.LastIndex, api.ProblemNodeAhead,
		fmt.Sprintf("%s has log index %d, above the %d of the leader %s: its persistent data may differ", n.Name, n.LastIndex, t.leader.LastIndex, t.leader.Name),
		awaitLeader(t, remedy))
}

func readOnly(n api.NodeState, _ tally) []api.Problem {
	return when(n.ReadOnly != "", api.ProblemNodeReadOnly, n.Name+" cannot write to its log: "+n.ReadOnly,
		"free disk space on "+n.Name+"; for a damaged log, see docs/failures.md")
}

// leaderless leaves out nodes whose cause another problem names.
func leaderless(n api.NodeState, t tally) []api.Problem {
	return when(!t.leaderless && n.ReadOnly == "" && (n.NoLeader != "" || n.Stale), api.ProblemNodeNoLeader,
		n.Name+" has no contact with the leader and serves its last persistent data",
		"wait if it has just started; otherwise check its Raft port "+n.RaftAddress)
}

func lagging(n api.NodeState, t tally) []api.Problem {
	return when(n.Lag > maxLag, api.ProblemNodeLagging, fmt.Sprintf("%s lags %d log entries behind the leader", n.Name, n.Lag),
		awaitLeader(t, "wait until it has caught up; if the lag grows, check its disk and network"))
}

func disagreeing(n api.NodeState, _ tally) []api.Problem {
	return append(
		when(n.Differs > 0, api.ProblemNodesDisagree, fmt.Sprintf("%s disagrees with %d of its peers about their ephemeral instances", n.Name, n.Differs),
			"wait: it fetches them again; if this lasts, restart "+n.Name+" and report the fault"),
		when(len(n.Behind) > 0, api.ProblemNodesDisagree, n.Name+" lacks the latest ephemeral instances of "+strings.Join(n.Behind, ", "),
			"wait if a node has just started; otherwise check that the gossip ports are open for TCP")...)
}

func unreachable(n api.NodeState, _ tally) []api.Problem {
	return when(n.Answers() && n.Unreachable != "", api.ProblemNodeUnreachable, n.Name+" "+n.Unreachable, "open that port between all nodes")
}

func notReady(n api.NodeState, t tally) []api.Problem {
	if n.Answers() && n.Draining {
		return when(true, api.ProblemNodeNotReady, n.Name+" is draining or shutting down",
			"finish its maintenance, or run `rollcall node undrain --server "+n.Address+"`")
	}
	return when(n.Answers() && !n.Ready, api.ProblemNodeNotReady, strings.TrimSuffix(n.Name+" is not ready: "+n.NotReady, ": "),
		awaitLeader(t, "wait if it has just started; docs/failures.md lists the other reasons"))
}

func voteless(n api.NodeState, t tally) []api.Problem {
	return when(n.Answers() && n.Ready && !n.Voter && !t.leaderless && t.answering < maxVoters, api.ProblemNodeNoVote, n.Name+" has no vote yet",
		"wait: it gets one when it has caught up and has been healthy for 5 s")
}

func secrets(n api.NodeState, _ tally) []api.Problem {
	return when(len(n.Warnings) > 0, api.ProblemNodeSecret, n.Name+": "+strings.Join(n.Warnings, "; "),
		"correct the secret file of "+n.Name+" before the node restarts")
}
