package main

import (
	"slices"

	"rollcall/api"
	judgement "rollcall/internal/verdict"
)

// failing is the verdict about a cluster that cannot do its job.
const failing = string(api.SeverityFailing)

// verdict judges a cluster as the node that answered sees it: ok, degraded or failing.
func verdict(nodes []api.NodeState) (word, why string) {
	v := judgement.Of(nodes)
	return v.Word, v.Why
}

// reasonsBeyondRows returns the problems of the verdict that neither a row of the node table nor the faults of a node show.
func reasonsBeyondRows(nodes []api.NodeState) (texts []string) {
	codes := []api.ProblemCode{api.ProblemDeadVoter, api.ProblemNodeAhead, api.ProblemNodeLagging, api.ProblemNodesDisagree, api.ProblemNodeNoVote}
	for _, p := range judgement.Of(nodes).Problems {
		if slices.Contains(codes, p.Code) {
			texts = append(texts, p.Text)
		}
	}
	return texts
}
