package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
)

// outcome is the result of one step.
type outcome struct {
	api.Finding
	result   string
	headline string // of a stop: the predicate of the summary, such as "was removed"
	text     string
}

func skipped() outcome { return outcome{result: api.ResultSkipped} }

func ok(format string, args ...any) outcome {
	return outcome{result: api.ResultOK, text: fmt.Sprintf(format, args...)}
}

func note(reason, text string) outcome {
	return outcome{result: api.ResultNote, Finding: api.Finding{Reason: reason}, text: text}
}

func stop(why api.Finding, headline, text string) outcome {
	return outcome{result: api.ResultStop, Finding: why, headline: headline, text: text}
}

// explain runs all steps. It depends on nothing but the facts.
func explain(f *facts) api.Explanation {
	e := api.Explanation{
		ServiceName: api.ServiceNameOf(f.service),
		Address:     f.address, Cluster: f.cluster,
	}
	var answer, remark outcome
	for _, step := range []struct {
		name          string
		needsInstance bool
		run           func(*facts) outcome
	}{
		{api.StepRegistered, false, registered},
		{api.StepKind, false, kind},
		{api.StepPublisher, true, publisher},
		{api.StepCluster, true, clusterFilter},
		{api.StepEnabled, false, enabled},
		{api.StepWeight, true, weight},
		{api.StepHealth, true, health},
		{api.StepProtection, true, protected},
		{api.StepSubscriber, false, subscriber},
		{api.StepNodes, false, nodes},
	} {
		o := skipped()
		if f.instance != nil || !step.needsInstance {
			o = step.run(f)
		}
		o.text += f.circumstances(o.Finding)
		e.Steps = append(e.Steps, api.Step{Step: step.name, Result: o.result, Text: o.text, Finding: o.Finding})
		switch {
		case o.result == api.ResultStop && answer.result == "":
			answer = o
		case o.result == api.ResultNote && remark.result == "":
			remark = o
		}
	}
	e.Finding = answer.Finding
	sentence := answer.headline + ": " + answer.text
	if answer.result == "" {
		e.Reason, sentence = api.ReasonInTraffic, strings.TrimSuffix("is healthy and in traffic"+f.forClient()+"; "+remark.text, "; ")
	}
	if f.instance == nil && f.stored != nil {
		sentence += "; " + storedOverride(f).text
	}
	e.Summary = shortName(f.service) + " " + f.address + " " + sentence
	return e
}

// circumstances returns time, node and actor in parentheses, or "".
func (f *facts) circumstances(why api.Finding) string {
	var parts []string
	if !why.Time.IsZero() {
		parts = append(parts, f.clock(why.Time))
	}
	nodes := slices.Sorted(slices.Values(strings.Split(why.Node, ", "))) // several nodes confirm a failed check
	switch last := len(nodes) - 1; {
	case why.Node == "":
	case last > 0 && (why.Actor == why.Node || slices.Contains(nodes, why.Actor)):
		why.Actor = "nodes " + strings.Join(nodes[:last], ", ") + " and " + nodes[last]
	case why.Actor == why.Node:
		why.Actor = "node " + why.Node
	default:
		parts = append(parts, "on "+why.Node)
	}
	if why.Actor != "" {
		parts = append(parts, "by "+why.Actor)
	}
	if parts == nil {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

func (f *facts) forClient() string {
	if f.client == "" {
		return ""
	}
	return " for " + f.client
}

// shortName names a service without the default group and namespace.
func shortName(k naming.ServiceKey) string {
	name := k.Name
	if k.Group != naming.DefaultGroup {
		name = k.Grouped()
	}
	if k.Namespace != naming.DefaultNamespace {
		name += " [" + k.Namespace + "]"
	}
	return name
}

// findingOf returns the circumstances of an event. Values of known that are set have precedence.
func findingOf(e api.Event, known api.Finding) api.Finding {
	return api.Finding{
		Reason: cmp.Or(known.Reason, string(e.Kind)), Cause: cmp.Or(known.Cause, e.Cause), Time: cmp.Or(known.Time, e.Time),
		Node: cmp.Or(known.Node, e.Node), Actor: cmp.Or(known.Actor, e.Actor),
	}
}
