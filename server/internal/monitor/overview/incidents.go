package overview

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/history"
)

// incidentProblems returns the services with lost or restarting instances, those with the most first. A loss that may be
// a scale-down is a notice.
func incidentProblems(shares []fanout.Answer[share], visible naming.Visibility) (out []finding) {
	var all []history.Incident
	witnesses := make(map[naming.ServiceKey][]string)
	for _, s := range shares {
		all = append(all, s.Value.Incidents...)
		for _, t := range s.Value.Incidents {
			witnesses[t.Service] = append(witnesses[t.Service], s.Node)
		}
	}
	evidence := map[bool]int{true: 1}
	slices.SortStableFunc(all, func(a, b history.Incident) int {
		return cmp.Or(evidence[b.Certain]-evidence[a.Certain], b.Count-a.Count, a.Service.Compare(b.Service))
	})
	type key struct {
		code    api.ProblemCode
		service naming.ServiceKey
	}
	// Several nodes can report the same incident. The sort has put the most certain and largest report first.
	listed := make(map[key]bool)
	for _, t := range all {
		if listed[key{t.Code, t.Service}] || !visible.Shows(t.Service) {
			continue
		}
		listed[key{t.Code, t.Service}] = true
		f := ofService(t.Code, t.Service, func() api.Problem { return incidentProblem(t) })
		f.instances, f.witnesses = t.Count, witnesses[t.Service]
		if t.Code == api.ProblemInstancesLost && !t.Certain {
			f.severity = api.SeverityNotice
		}
		out = append(out, f)
	}
	return out
}

func incidentProblem(t history.Incident) api.Problem {
	since, events := t.Since.UTC(), hint.Service("events", t.Service)
	text := message.New("service.restarting", "count", t.Count, "address", t.Address, "since", since)
	if t.Orderly {
		text = message.New("service.restarting-orderly", "count", t.Count, "address", t.Address, "since", since)
	}
	fix := message.New("fix.stop-restarts", "events", events)
	if t.Code == api.ProblemInstancesLost {
		text = message.New("service.lost", "inTraffic", t.InTraffic, "count", t.Count, "since", since)
		if t.Orderly {
			text = message.New("service.left", "inTraffic", t.InTraffic, "count", t.Count, "since", since)
		}
		if !t.Certain {
			text = message.New("service.lost-or-scaled", "problem", text)
		}
		fix = message.New("fix.replace-lost", "events", events, "dismiss", hint.Service("service dismiss", t.Service))
	}
	p := about(t.Code, t.Service, t.Count, text, fix)
	p.Since = since
	return p
}
