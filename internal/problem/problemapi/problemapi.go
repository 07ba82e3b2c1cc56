// Package problemapi presents the catalog and the conditions of package problem in the types of package api. The parts
// that only report conditions, such as the stores, therefore need not depend on those types.
package problemapi

import (
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
)

// Condition is a [problem.Row] as it travels between processes. Its kind may be one of a later release.
type Condition struct {
	Kind     string            `json:"kind"`
	Code     api.ProblemCode   `json:"code"`
	Severity api.Severity      `json:"severity"`
	Subject  problem.Subject   `json:"subject,omitzero"`
	Since    time.Time         `json:"since"`
	Params   map[string]string `json:"params,omitempty"` // for the templates; those of the oldest source
	Count    int               `json:"count"`            // of sources
	// More, if it is not 0, makes this a count of further subjects in the namespace of the subject.
	More int `json:"more,omitempty"`
}

// Conditions converts the rows of a table.
func Conditions(rows []problem.Row) (out []Condition) {
	for _, r := range rows {
		c := Condition{
			Kind: r.Kind.Name, Code: CodeOf(r.Kind), Severity: KindSeverity(r.Kind),
			Subject: r.Subject, Since: r.Since, Params: r.Params, Count: r.Count, More: r.More,
		}
		if r.Notice {
			c.Severity = api.SeverityNotice
		}
		out = append(out, c)
	}
	return out
}

// CodeOf returns the code of a kind.
func CodeOf(k *problem.Kind) api.ProblemCode { return api.ProblemCode(k.Code) }

// KindSeverity returns the severity of a kind's conditions.
func KindSeverity(k *problem.Kind) api.Severity {
	if k.Notice {
		return api.SeverityNotice
	}
	return SeverityOf(CodeOf(k))
}

// Rank returns the position of a code in [problem.Codes]. A code of a later release has -1.
func Rank(code api.ProblemCode) int {
	return slices.IndexFunc(problem.Codes(), func(c problem.Code) bool { return c.Name == string(code) })
}

// SeverityOf returns the severity of a code. A code of a later release is a warning.
func SeverityOf(code api.ProblemCode) api.Severity {
	if n := Rank(code); n >= 0 {
		return api.Severity(problem.Codes()[n].Severity)
	}
	return api.SeverityWarning
}

// IsIncident reports whether problems with a code are about instances that have ended.
func IsIncident(code api.ProblemCode) bool {
	return code == api.ProblemNoInstances || code == api.ProblemInstancesLost || code == api.ProblemInstancesRestarting
}
