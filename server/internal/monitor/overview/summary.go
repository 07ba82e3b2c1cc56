package overview

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
)

// summarize returns an overview with the nodes, and all problems and notices in the order of the catalog.
func summarize(nodes []api.NodeState, mayFail int, all []api.Problem) api.Overview {
	o := api.Overview{
		Safe: true, MayFail: mayFail, Nodes: nodes,
		Problems: []api.Problem{}, Namespaces: []api.Namespace{}, Services: []api.ServiceUsage{},
	}
	severities := []api.Severity{api.SeverityFailing, api.SeverityDegraded, api.SeverityWarning, api.SeverityNotice}
	for _, p := range slices.SortedStableFunc(slices.Values(all), func(a, b api.Problem) int {
		return cmp.Or(slices.Index(severities, a.Severity)-slices.Index(severities, b.Severity),
			problemapi.Rank(a.Code)-problemapi.Rank(b.Code))
	}) {
		if p.Severity == api.SeverityNotice {
			o.Notices = append(o.Notices, p)
			continue
		}
		o.Problems = append(o.Problems, p)
		o.Safe = o.Safe && p.Severity == api.SeverityWarning
	}
	for _, n := range nodes {
		o.Counts.Connections += n.Connections
	}
	failing := slices.IndexFunc(o.Problems, func(p api.Problem) bool { return problemapi.IsIncident(p.Code) && p.Service != "" })
	switch n := len(o.Problems); {
	case n > 0 && o.Problems[0].Severity == api.SeverityFailing:
		o.SummaryMessage = message.New("summary.failing", "problem", o.Problems[0].TextMessage.Decode())
	case !o.Safe:
		o.SummaryMessage = message.New("summary.degraded", "problem", o.Problems[0].TextMessage.Decode())
	case failing >= 0:
		o.SummaryMessage = message.New("summary.failing-service", "service", o.Problems[failing].Service, "more", message.NonZero(n-1))
	case n == 1:
		o.SummaryMessage = message.New("summary.one-problem")
	case n > 1:
		o.SummaryMessage = message.New("summary.problems", "count", n)
	default:
		o.SummaryMessage = message.New("summary.ok")
	}
	o.Summary = message.Text(o.SummaryMessage)
	return o
}

// mentionSettings adds settings to the summary of an overview.
func mentionSettings(o *api.Overview, settings []*api.Message) {
	switch {
	case len(settings) == 0:
		return
	case len(o.Problems) == 0:
		o.SummaryMessage = message.New("summary.only-notices", "notices", settings)
	default:
		o.SummaryMessage = message.New("summary.with-notices", "summary", o.SummaryMessage, "notices", settings)
	}
	o.Summary = message.Text(o.SummaryMessage)
}
