package overview

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

// Reader has the filters for the services and configurations that a caller may see.
type Reader struct {
	Services, Configs naming.Visibility
}

// unrestricted returns the reader of the node's own work.
func unrestricted() Reader { return Reader{naming.AllVisible(), naming.AllVisible()} }

// sees requires permission for the whole namespace if a subject names nothing in it.
func (r Reader) sees(about problem.Subject) bool {
	visible, k := r.Services, about.Key
	if about.Config {
		visible = r.Configs
	}
	k.Group, k.Name = cmp.Or(k.Group, "*"), cmp.Or(k.Name, "*")
	if visible.ShowsAll() || k.Namespace == "" {
		return true
	}
	if !visible.Shows(k) {
		return false
	}
	return about.Other.Name == "" || visible.Shows(about.Other)
}

// row is a condition with the nodes that report it.
type row struct {
	problemapi.Condition
	nodes []string
}

// cause is a problem that can explain a condition. Without a node it explains those of all nodes.
type cause struct {
	code api.ProblemCode
	node string
}

// joinConditions returns one row for each kind and subject, the oldest first. It leaves out the conditions that
// a judgement or a condition with another code explains.
func joinConditions(shares []fanout.Answer[share], judged []finding, reader Reader) (out []finding) {
	judgements, reported := make(map[cause]bool), make(map[cause]bool)
	for _, f := range judged {
		if f.mutedUntil.IsZero() {
			judgements[cause{f.code, f.about.Node}] = true
		}
	}
	for _, s := range shares {
		for _, c := range s.Value.Conditions {
			reported[cause{c.Code, cmp.Or(c.Subject.Node, s.Node)}] = true
		}
	}
	explained := func(c problemapi.Condition, node string) bool {
		k := problem.KindOf(c.Kind)
		return k != nil && slices.ContainsFunc(k.Unless, func(name string) bool {
			code := api.ProblemCode(name)
			byOtherCondition := code != c.Code && reported[cause{code, node}]
			return byOtherCondition || judgements[cause{code, ""}] || judgements[cause{code, node}]
		})
	}

	type key struct {
		kind    string
		about   problem.Subject
		counted bool
	}
	var rows []*row
	byKey := make(map[key]*row)
	for _, s := range shares {
		for _, c := range s.Value.Conditions {
			if !reader.sees(c.Subject) || explained(c, cmp.Or(c.Subject.Node, s.Node)) {
				continue
			}
			k := key{c.Kind, c.Subject, c.More > 0}
			if byKey[k] == nil {
				byKey[k] = new(row)
				rows = append(rows, byKey[k])
			}
			byKey[k].add(c, s.Node)
		}
	}
	slices.SortStableFunc(rows, func(a, b *row) int { return a.Since.Compare(b.Since) })
	for _, r := range rows {
		out = append(out, finding{
			group: group{r.Code, r.Severity}, about: r.Subject, kind: r.Kind, nodes: r.nodes, witnesses: r.nodes, unnamed: r.More,
			describe: func() api.Problem { return message.Condition(r.Condition, r.nodes...) },
		})
	}
	return out
}

// add keeps the details of the oldest report, and the worst severity.
func (r *row) add(c problemapi.Condition, node string) {
	count, more := r.Count+c.Count, max(r.More, c.More) // the unnamed subjects of two reports can be the same
	severity := r.Severity
	if severity == "" || severity == api.SeverityNotice {
		severity = c.Severity
	}
	if r.nodes == nil || c.Since.Before(r.Since) {
		r.Condition = c
	}
	r.Count, r.More, r.Severity = count, more, severity
	if at, found := slices.BinarySearch(r.nodes, node); !found {
		r.nodes = slices.Insert(r.nodes, at, node)
	}
}
