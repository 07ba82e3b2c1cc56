package explain

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/naming"
)

func registered(f *facts) outcome {
	switch i := f.instance; {
	case i == nil:
		return absent(f)
	case !i.Ephemeral:
		return ok(message.New("registered.persistent", "cluster", i.Cluster))
	case i.Copy && i.Connection != "":
		return ok(message.New("registered.copy", "from", i.CopiedFrom, "cluster", i.Cluster, "connection", i.Connection, "node", i.Node,
			"time", i.Registered))
	case i.Connection != "":
		return ok(message.New("registered.grpc", "cluster", i.Cluster, "connection", i.Connection, "node", i.Node, "time", i.Registered))
	default:
		return ok(message.New("registered.http", "cluster", i.Cluster, "node", i.Node, "time", i.Registered))
	}
}

// absent explains an instance that no store has by its last removal.
func absent(f *facts) outcome {
	last := latest(f.events, append(removals(), api.EventRegistered)...)
	switch {
	case len(f.events) == 0:
		return stop(api.Finding{Reason: api.ReasonNeverRegistered}, message.New("state.not-registered"),
			message.New("registered.never", "since", f.eventsSince, "hint", f.hint))
	case !last.Kind.Removal():
		return stop(api.Finding{Reason: api.ReasonRemoved}, message.New("state.not-registered"),
			message.New("registered.no-removal", "kind", f.events[0].Kind, "time", f.events[0].Time))
	}
	cause, detail := cmp.Or(last.Cause, string(last.Kind)), last.Text
	if detail == cause {
		detail = ""
	}
	text := message.New("registered.removed", "cause", cause, "detail", detail, "lastHeartbeat", last.LastHeartbeat)
	switch cause {
	case consistency.CauseClient.String():
		text = message.New("registered.by-application")
	case consistency.CauseOperator.String():
		text = message.New("registered.by-operator")
	case consistency.CauseConnectionClosed.String():
		text = message.New("registered.closed")
	}
	if last.Late {
		text = message.New("registered.late", "removal", text)
	}
	var known api.Finding
	if last.Kind == api.EventExpired || last.Kind == api.EventConnectionLost { // another node may have recorded it
		known.Node = last.Actor
	}
	return stop(findingOf(last, known), message.New("state.removed"), text)
}

// kind stops if a persistent instance hides an ephemeral one that would get traffic.
func kind(f *facts) outcome {
	hides := message.New("kind.hidden")
	switch i := f.instance; {
	case i == nil && f.kind == naming.KindEphemeral && len(f.events) == 0:
		return note(api.ReasonWrongKind, message.New("kind.ephemeral"))
	case i == nil && f.kind != naming.KindNone && len(f.events) == 0:
		return note(api.ReasonWrongKind, message.New("kind.persistent"))
	case i == nil:
		return skipped()
	case i.Ephemeral || len(f.publications) == 0:
		return outcome{result: api.ResultOK}
	case !i.InTraffic && i.Override == nil && slices.ContainsFunc(f.publications, func(p publication) bool { return p.usable }):
		return stop(api.Finding{Reason: api.ReasonWrongKind}, message.New("state.out-of-traffic"), hides)
	}
	return note(api.ReasonWrongKind, hides)
}

// publisher stops if the newest registration hides an older one that would get traffic.
func publisher(f *facts) outcome {
	i := f.instance
	if len(i.OtherPublishers) == 0 {
		return outcome{result: api.ResultOK}
	}
	winner := cmp.Or(i.Connection, i.Address)
	copies := 0
	for _, p := range f.publications {
		if p.other && p.copied {
			copies++
		}
	}
	if copies >= len(i.OtherPublishers) {
		return ok(message.New("publisher.copies", "others", i.OtherPublishers))
	}
	text := message.New("publisher.hidden", "publisher", winner, "others", i.OtherPublishers)
	usable := func(other bool) bool {
		return slices.ContainsFunc(f.publications, func(p publication) bool {
			return p.usable && p.other == other
		})
	}
	if i.InTraffic || usable(false) || !usable(true) {
		return note(api.ReasonOtherPublisher, text)
	}
	return stop(api.Finding{Reason: api.ReasonOtherPublisher, Cause: consistency.CauseRegistered.String(), Time: i.Registered, Node: i.Node, Actor: winner},
		message.New("state.out-of-traffic"), text)
}

func enabled(f *facts) outcome {
	if f.instance == nil {
		return storedOverride(f)
	}
	i, o := f.instance, cmp.Or(f.instance.Override, new(api.Override))
	switch {
	case o.Drain != nil:
		text := message.New("enabled.drained", "detail", o.Drain.Reason, "until", o.Drain.Until)
		why := api.Finding{Reason: string(api.EventDrained), Cause: consistency.CauseOperator.String(), Time: o.Drain.Since, Actor: o.Drain.By}
		return stop(findingOf(latest(f.events, api.EventDrained), why), message.New("state.out-of-traffic"), text)
	case !i.Enabled:
		return f.outOfTraffic(api.ReasonDisabled, "enabled=false", o.Enabled != nil)
	case i.Override != nil:
		return ok(message.New("enabled.override", "actor", message.Actor(o.By)))
	}
	return ok(message.New("enabled.no-override"))
}

func weight(f *facts) outcome {
	if i := f.instance; i.Weight == 0 {
		return f.outOfTraffic(api.ReasonNoWeight, "weight=0", i.Override != nil && i.Override.Weight != nil)
	}
	return ok(message.New("weight.value", "weight", f.instance.Weight))
}

// outOfTraffic names the author of a value that keeps traffic away.
func (f *facts) outOfTraffic(reason, value string, overridden bool) outcome {
	i := f.instance
	if !overridden {
		why := api.Finding{Reason: reason, Cause: consistency.CauseRegistered.String(), Time: i.Registered, Node: i.Node, Actor: i.Connection}
		return stop(findingOf(latest(f.events, api.EventRegistered, api.EventChanged), why), message.New("state.out-of-traffic"),
			message.New("value.by-client", "value", value))
	}
	text := message.New("value.by-operator", "value", value, "until", i.Override.Expires)
	// The override has only the author of its last change, which may concern another value.
	last := api.Event{Time: i.Override.Time, Actor: i.Override.By}
	if n := slices.IndexFunc(f.events, func(e api.Event) bool {
		return e.Kind == api.EventChanged && slices.Contains(strings.Fields(strings.ReplaceAll(e.New, ",", " ")), value)
	}); n >= 0 {
		last = f.events[n]
	}
	why := api.Finding{Reason: reason, Cause: consistency.CauseOperator.String()}
	return stop(findingOf(last, why), message.New("state.out-of-traffic"), text)
}
