package overview

import (
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/history"
)

// Listing has all problems and notices of one report, for a reader that follows each from its start to its end.
type Listing struct {
	Time     time.Time // zero: there has been no report yet
	Problems []Listed
	Silent   []string // the nodes that have sent no report, or do not know their clients yet
	// Service returns the present state of a service.
	Service func(naming.ServiceKey) history.State
}

// Listed is one problem of a [Listing].
type Listed struct {
	Key       string // equal in all reports for the same code and subject; see also [IncidentKey]
	Code      api.ProblemCode
	Namespace string
	Alarming  bool // `rollcall status` shows it, and not as a notice
	Muted     bool
	Evidence  Evidence
	// Describe returns an alarming problem, with the configurations that changed before and that readable accepts.
	Describe func(readable naming.Visibility) api.Problem
}

// Evidence has the requirements for declaring a problem over once it is no longer listed.
type Evidence struct {
	Nodes []string      `json:"nodes,omitempty"` // that must have reported; nil: all
	Delay time.Duration `json:"delay,omitempty"` // after which a restarted node would report the problem again
	// Size is the number of instances that the service had, if the problem is about a lack of them.
	Size int `json:"size,omitempty"`
}

// Heard reports whether the listing has the reports that can prove the end of a problem.
func (l Listing) Heard(e Evidence) bool {
	needed := func(node string) bool { return e.Nodes == nil || slices.Contains(e.Nodes, node) }
	return !l.Time.IsZero() && !slices.ContainsFunc(l.Silent, needed)
}

// Listing returns the last report. The caller must not modify it.
func (l *Latest) Listing() Listing {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.listing
}

func (l *Latest) listingOf(began time.Time, g gathered) Listing {
	out := Listing{Time: began, Silent: g.silent}
	out.Service = func(k naming.ServiceKey) history.State { return l.reporter.from.History.State(k) }
	for _, f := range slices.Concat(oneIncidentEach(g.findings), g.explained) {
		listed := Listed{
			Key: f.key(), Code: f.code, Namespace: f.about.Key.Namespace, Muted: !f.mutedUntil.IsZero(),
			Evidence: Evidence{Nodes: f.witnesses, Size: f.size},
			Alarming: f.describe != nil && f.unnamed == 0 && f.severity != api.SeverityNotice,
			Describe: func(readable naming.Visibility) api.Problem {
				return l.reporter.describe([]finding{f}, Reader{Services: naming.AllVisible(), Configs: readable})[0]
			},
		}
		if k := problem.KindOf(f.kind); k != nil {
			listed.Evidence.Delay = k.Delay
		}
		out.Problems = append(out.Problems, listed)
	}
	return out
}

// IncidentKey returns the key of the incident of a service, which stays the same when its code changes.
func IncidentKey(k naming.ServiceKey) string { return ofService(api.ProblemNoInstances, k, nil).key() }

func (f finding) key() string {
	if problemapi.IsIncident(f.code) {
		f.code = api.ProblemNoInstances
	}
	a := f.about
	return fmt.Sprintf("%q", []string{string(f.code), f.kind, a.Name, a.Node, a.Key.Namespace, a.Key.Group, a.Key.Name})
}

// explainedConditions returns the conditions that a report leaves out, because another problem explains them.
// They have not ended.
func explainedConditions(shares []fanout.Answer[share], shown []finding) (out []finding) {
	seen := make(map[string]bool)
	for _, f := range shown {
		seen[f.key()] = true
	}
	for _, s := range shares {
		for _, c := range s.Value.Conditions {
			f := finding{group: group{c.Code, c.Severity}, about: c.Subject, kind: c.Kind, witnesses: []string{s.Node}}
			if !seen[f.key()] {
				out, seen[f.key()] = append(out, f), true
			}
		}
	}
	return out
}

// silentNodes returns the nodes that sent no report or an incomplete one. Their problems may continue unlisted.
func silentNodes(nodes []api.NodeState, shares []fanout.Answer[share], missing []string) []string {
	silent := slices.Concat(missing, Unreached(nodes))
	for _, s := range shares {
		if s.Value.Recovering {
			silent = append(silent, s.Node)
		}
	}
	return silent
}
