package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/service/refused"
)

// maxRefused bounds [api.Explanations.Refused].
const maxRefused = 20

// refusals returns the registrations of a question that any node has refused.
func (x *Explainer) refusals(ctx context.Context, q Question) (out []api.Problem) {
	asked := viewQuestion{Service: q.Service, Refused: true}
	if q.Address != nil {
		asked.Addresses = []selection.Address{*q.Address}
	}
	answers, _ := x.views.AskAll(ctx, fanout.Timeout, asked) // the history lists the nodes that do not answer
	var all []problemapi.Condition
	for _, a := range answers {
		all = append(all, a.Value.Refused...)
	}
	if q.Service.Name == "" && !q.Visible.ShowsAll() {
		all = slices.DeleteFunc(all, func(c problemapi.Condition) bool { return !q.Visible.Shows(c.Subject.Key) })
	}
	for _, c := range foremost(all) {
		out = append(out, message.Condition(c))
	}
	return out
}

func (x *Explainer) localRefusals(q viewQuestion) (all []problemapi.Condition) {
	inScope := func(about problem.Subject) bool {
		k, asked := about.Key, q.Service // empty parts stand for all
		return cmp.Or(asked.Namespace, k.Namespace) == k.Namespace && cmp.Or(asked.Group, k.Group) == k.Group &&
			cmp.Or(asked.Name, k.Name) == k.Name
	}
	for _, k := range refused.Kinds() {
		all = append(all, problemapi.Conditions(x.from.Conditions.Sources(k, inScope))...)
	}
	if len(q.Addresses) > 0 {
		all = slices.DeleteFunc(all, func(c problemapi.Condition) bool { return !concerns(c, q.Addresses[0]) })
	}
	return foremost(all)
}

// concerns compares an address with the instance of a refusal, or with its client if it names no valid instance.
func concerns(c problemapi.Condition, a selection.Address) bool {
	if instance, ok := eventAddress(c.Params["instance"]); ok {
		return a.Matches(instance.IP, instance.Port)
	}
	return naming.SameHost(a.IP, c.Params["client"])
}

// foremost returns the refusals to show: warnings before notices, and the oldest first. It drops repetitions,
// because an HTTP client tries one node after the other.
func foremost(all []problemapi.Condition) (out []problemapi.Condition) {
	rank := map[api.Severity]int{api.SeverityNotice: 1}
	slices.SortFunc(all, func(a, b problemapi.Condition) int {
		return cmp.Or(rank[a.Severity]-rank[b.Severity], a.Since.Compare(b.Since))
	})
	for _, c := range all {
		repeats := func(o problemapi.Condition) bool { return o.Subject == c.Subject && maps.Equal(o.Params, c.Params) }
		if len(out) < maxRefused && !slices.ContainsFunc(out, repeats) {
			out = append(out, c)
		}
	}
	return out
}
