package copies

import (
	"time"

	"rollcall/internal/problem/problemapi"
)

const (
	// ReportAbility is announced by a node that takes reports. A link sets it to true on the connection that carries
	// them, and to false on its others.
	ReportAbility = "rollcall.problems"
	// ReportRequest is the type of the gRPC request with a [Report].
	ReportRequest = "RollcallProblemsRequest"
	// ReportAnswer is the type of its answer.
	ReportAnswer = "RollcallProblemsResponse"
	// MaxReport bounds the JSON of a report, in bytes.
	MaxReport = 16 << 10
)

// Report has all conditions of a link in one namespace, and those of the whole link, which have no namespace.
// It replaces the previous one.
type Report struct {
	Namespace  string                 `json:"namespace"`
	Conditions []problemapi.Condition `json:"conditions"`
	Accepted   time.Time              `json:"-"` // by the node
}

// Reporter is what a node knows about a connection that should carry reports.
type Reporter struct {
	Reports []Report // the last one of each namespace
}
