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

// nodeProblems returns the problems of an overview that decide the result of a list of nodes, worst first.
func nodeProblems(all []api.Problem) []api.Problem {
	return slices.DeleteFunc(slices.Clone(all), func(p api.Problem) bool {
		return p.Severity != api.SeverityFailing && p.Severity != api.SeverityDegraded
	})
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
	case slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.Draining }):
		return "ok", "the cluster has a quorum, and all nodes that are not drained are ready"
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
