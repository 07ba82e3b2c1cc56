package cluster

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

// The results for a cluster that cannot do its job, and for one that has lost some of its tolerance.
const (
	failing  = string(api.SeverityFailing)
	degraded = string(api.SeverityDegraded)
)

// markSilent corrects the states of nodes, which can be some seconds old, for those that have just failed to answer a survey.
func markSilent(nodes, surveyed []api.NodeState) {
	for _, now := range surveyed {
		at := slices.IndexFunc(nodes, func(n api.NodeState) bool { return n.Name == now.Name })
		if at >= 0 && responds(nodes[at]) && !responds(now) {
			nodes[at] = now
		}
	}
}

// nodeProblems returns the problems of an overview that decide the result of a list of nodes, worst first. It leaves
// out those that the list would give no reason for, such as a closed port between two peers; status shows them.
func nodeProblems(nodes []api.NodeState, all []api.Problem) (out []api.Problem) {
	for _, p := range all {
		var row api.NodeState
		if at := slices.IndexFunc(nodes, func(n api.NodeState) bool { return n.Name == p.Node }); at >= 0 {
			row = nodes[at]
		}
		switch {
		case p.Severity != api.SeverityFailing && p.Severity != api.SeverityDegraded:
		case p.Code == api.ProblemNodeUnreachable && row.Unreachable == "":
		case p.Code == api.ProblemNodeNotReady && row.Ready && !row.Draining:
		default:
			out = append(out, p)
		}
	}
	return out
}

// clusterResult sums up the result of [nodeProblems] as ok, degraded or failing.
func clusterResult(nodes []api.NodeState, problems []api.Problem) (word, why string) {
	lost := slices.IndexFunc(problems, func(p api.Problem) bool { return p.Code == api.ProblemDataLost })
	switch {
	case len(problems) > 0 && problems[0].Severity == api.SeverityFailing:
		return failing, problems[0].Text
	case lost >= 0:
		return degraded, problems[lost].Text
	case len(problems) > 0:
		names := cli.NamesOf(problems, func(p api.Problem) string { return p.Node })
		names = slices.DeleteFunc(names, func(name string) bool { return name == "" }) // one problem counts the rest
		slices.Sort(names)
		return degraded, "the cluster has a quorum, but look at " + strings.Join(slices.Compact(names), ", ")
	case slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.Removed }):
		return "ok", "the cluster has a quorum, and all remaining nodes are ready"
	}
	return "ok", "the cluster has a quorum, and all nodes are ready"
}

// reasonsBeyondRows returns the problems that neither a row of the node table nor the faults of a node show.
func reasonsBeyondRows(problems []api.Problem) (texts []string) {
	codes := []api.ProblemCode{
		api.ProblemDeadVoter, api.ProblemNodeAhead, api.ProblemNodeLagging,
		api.ProblemNodesDisagree, api.ProblemNodeNoVote,
	}
	for _, p := range problems {
		if slices.Contains(codes, p.Code) {
			texts = append(texts, p.Text)
		}
	}
	return texts
}
