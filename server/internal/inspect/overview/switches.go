package overview

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/registry"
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
	list = r.registry.SwitchList()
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
			out = append(out, api.Problem{
				Code: api.ProblemLocalSwitch, Severity: api.SeverityWarning, Node: s.Node,
				Text:   fmt.Sprintf("%s has its own value %s for the switch %s", s.Node, s.Value.Switches[name], name),
				Remedy: "when it is no longer needed, run `rollcall switch reset " + name + " --local` with the address of " + s.Node + " as --server",
			})
		}
	}
	return shorten(out, len(out), "local values of switches", "`rollcall switch list` shows them")
}
