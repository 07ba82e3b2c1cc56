package explain

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/monitor/callers"
)

// outcome is the result of one step.
type outcome struct {
	api.Finding
	result string
	state  *api.Message // of a stop: the predicate of the summary, such as "was removed"
	text   *api.Message // nil: the step has no information
}

func skipped() outcome { return outcome{result: api.ResultSkipped} }

func ok(text *api.Message) outcome { return outcome{result: api.ResultOK, text: text} }

func note(reason string, text *api.Message) outcome {
	return outcome{result: api.ResultNote, Finding: api.Finding{Reason: reason}, text: text}
}

func stop(why api.Finding, state, text *api.Message) outcome {
	return outcome{result: api.ResultStop, Finding: why, state: state, text: text}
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
		o.text = withCircumstances(o.text, o.Finding)
		e.Steps = append(e.Steps, api.Step{
			Step: step.name, Result: o.result, Text: message.TextAt(o.text, f.now), TextMessage: o.text.Encode(), Finding: o.Finding,
		})
		switch {
		case o.result == api.ResultStop && answer.result == "":
			answer = o
		case o.result == api.ResultNote && remark.result == "":
			remark = o
		}
	}
	e.Finding = answer.Finding
	service := shortName(f.service)
	if answer.result == "" {
		e.Reason = api.ReasonInTraffic
		e.SummaryMessage = message.New("explain.in-traffic", "service", service, "address", f.address, "client", f.client, "note", remark.text)
	} else {
		e.SummaryMessage = message.New("explain.stopped", "service", service, "address", f.address,
			"state", answer.state, "finding", answer.text, "stored", storedOverride(f).text)
	}
	e.Summary = message.TextAt(e.SummaryMessage, f.now)
	return e
}

// withCircumstances adds time, node and actor to a text, as far as they are known.
func withCircumstances(text *api.Message, why api.Finding) *api.Message {
	if why.Time.IsZero() && why.Node == "" && why.Actor == "" {
		return text
	}
	var byNode, byLastNode string
	var byNodes []string
	nodes := slices.Sorted(slices.Values(strings.Split(why.Node, ", "))) // several nodes confirm a failed check
	switch last := len(nodes) - 1; {
	case last > 0 && (why.Actor == why.Node || slices.Contains(nodes, why.Actor)):
		byNodes, byLastNode = nodes[:last], nodes[last]
		why.Node, why.Actor = "", ""
	case why.Actor == why.Node:
		byNode = why.Node
		why.Node, why.Actor = "", ""
	}
	client := callers.AddressOf(why.Actor)
	if client != "" {
		why.Actor = ""
	}
	return message.New("explain.circumstances", "finding", text, "time", why.Time, "node", why.Node, "actor", why.Actor, "client", client,
		"byNode", byNode, "byNodes", byNodes, "byLastNode", byLastNode)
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
