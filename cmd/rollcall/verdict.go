package main

import (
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
