package checks

import "rollcall/server/internal/service/probe"

type (
	// Result is the outcome of one probe. Nodes send results to each other.
	Result = probe.Result
	// Class is the kind of a result.
	Class = probe.Class
)

// The classes; see [probe.Class].
const (
	Inconclusive  = probe.Inconclusive
	Misconfigured = probe.Misconfigured
	Passed        = probe.Passed
	Failed        = probe.Failed
	Degraded      = probe.Degraded
	NoAnswer      = probe.NoAnswer
	NoRoute       = probe.NoRoute
)
