package overview

import (
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/service/registry"
)

// localSwitches returns the values that hold on this node alone, by switch.
func localSwitches(r *registry.Registry) map[string]string {
	values := make(map[string]string)
	for _, s := range r.SwitchList() {
		if s.Local {
			values[s.Name] = s.Value
		}
	}
	return values
}

// Switches returns the switches of this node with the local values of all nodes, and the nodes that did not answer.
func (r *Reporter) Switches(ctx context.Context) (list []api.Switch, missing []string) {
	answers, missing := r.switches.AskAll(ctx, fanout.Timeout, struct{}{})
	list = r.from.Registry.SwitchList()
	for n := range list {
		s := &list[n]
		s.Node = r.self
		for _, a := range answers {
			if value, ok := a.Value[s.Name]; ok {
				s.LocalValues = append(s.LocalValues, api.LocalValue{Node: a.Node, Value: value})
			}
		}
	}
	return list, missing
}

// switchProblems warns of each local value, also of one that equals the cluster's: it hides later changes.
func switchProblems(shares []fanout.Answer[share]) (out []api.Problem) {
	for _, s := range shares {
		for _, name := range slices.Sorted(maps.Keys(s.Value.Switches)) {
			p := message.Problem(api.ProblemLocalSwitch,
				message.New("switch.local", "node", s.Node, "value", s.Value.Switches[name], "switch", name),
				message.New("fix.reset-local-switch", "switch", name, "node", s.Node))
			p.Node, p.Subject = s.Node, name
			out = append(out, p)
		}
	}
	return out
}
