package migrate

import (
	"cmp"
	"slices"
)

// The kinds of data, in the order of a report.
const (
	kindNamespaces = "namespaces"
	kindUsers      = "users and roles"
	kindConfigs    = "configurations"
	kindServices   = "service settings"
	kindClusters   = "cluster settings"
	kindInstances  = "persistent instances"
	kindOverrides  = "overrides"
	kindRunning    = "running instances" // are not copied; equal: Rollcall would accept it
	kindAI         = "AI resources"      // are counted as configurations
	kindClients    = "clients"           // has only notices
)

// The results of a [Finding].
const (
	ResultToCopy    = "to-copy" // only in a dry run
	ResultDifferent = "different"
	ResultUnknown   = "unknown"
	ResultNotice    = "notice" // needs attention, and is no difference
)

// Report is the comparison of both sides at the end of a migration.
type Report struct {
	From       string    `json:"from"`
	To         string    `json:"to"`
	DryRun     bool      `json:"dryRun"`
	Namespaces []string  `json:"namespaces"`
	Equal      bool      `json:"equal"` // all was checked, and the target has it
	Counts     []Count   `json:"counts"`
	Findings   []Finding `json:"findings"`
}

// Count has the numbers of one kind of data.
type Count struct {
	Kind      string `json:"kind"`
	Copied    int    `json:"copied"` // in a dry run: would be copied
	Equal     int    `json:"equal"`  // after the copy
	Different int    `json:"different"`
	Unknown   int    `json:"unknown"`
}

// Finding is a difference, something that could not be checked, or a notice.
type Finding struct {
	Subject
	Result string `json:"result"`
	Text   string `json:"text"`
	Fix    string `json:"fix,omitempty"`
}

// Subject is what a [Finding] is about.
type Subject struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
}

// Obstacles returns the numbers of differences that a run does not remove, and of failed checks.
func (r *Report) Obstacles() (different, unknown int) {
	for _, c := range r.Counts {
		different, unknown = different+c.Different, unknown+c.Unknown
	}
	return different, unknown
}

func newReport() *Report {
	r := &Report{Findings: []Finding{}}
	for _, kind := range []string{
		kindNamespaces, kindUsers, kindConfigs, kindServices, kindClusters, kindInstances, kindOverrides, kindRunning,
	} {
		r.Counts = append(r.Counts, Count{Kind: kind})
	}
	return r
}

func (r *Report) count(kind string) *Count {
	if kind == kindAI {
		kind = kindConfigs
	}
	return &r.Counts[slices.IndexFunc(r.Counts, func(c Count) bool { return c.Kind == kind })]
}

func (r *Report) add(f Finding) {
	r.Findings = append(r.Findings, f)
	switch f.Result {
	case ResultToCopy:
		r.count(f.Kind).Copied++
	case ResultDifferent:
		r.count(f.Kind).Different++
	case ResultUnknown:
		r.count(f.Kind).Unknown++
	}
}

// finish sorts the findings, those that need action last, and sets Equal.
func (r *Report) finish() {
	order := []string{ResultToCopy, ResultNotice, ResultUnknown, ResultDifferent}
	slices.SortFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(slices.Index(order, a.Result)-slices.Index(order, b.Result), cmp.Compare(a.Kind, b.Kind),
			cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Text, b.Text))
	})
	different, unknown := r.Obstacles()
	r.Equal = different+unknown == 0 && !(r.DryRun && slices.ContainsFunc(r.Counts, func(c Count) bool { return c.Copied > 0 }))
}
