package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

func kindWord(ephemeral bool) string {
	if ephemeral {
		return "ephemeral"
	}
	return "persistent"
}

func registered(f *facts) outcome {
	switch i := f.instance; {
	case i == nil:
		return absent(f)
	case !i.Ephemeral:
		return ok("persistent, in cluster %s", i.Cluster)
	case i.Connection != "":
		return ok("ephemeral, in cluster %s, over gRPC connection %s on %s, at %s", i.Cluster, i.Connection, i.Node, f.clock(i.Registered))
	default:
		return ok("ephemeral, in cluster %s, over HTTP on %s, at %s", i.Cluster, i.Node, f.clock(i.Registered))
	}
}

// absent explains an instance that no store has by its last removal.
func absent(f *facts) outcome {
	last := latest(f.events, append(removals(), api.EventRegistered)...)
	switch {
	case len(f.events) == 0:
		text := "no node has an event of it"
		if !f.eventsSince.IsZero() {
			text += " since " + f.clock(f.eventsSince)
		}
		return stop(api.Finding{Reason: api.ReasonNeverRegistered}, "is not registered", strings.TrimSuffix(text+"; "+f.hint, "; "))
	case !last.Kind.Removal():
		return stop(api.Finding{Reason: api.ReasonRemoved}, "is not registered",
			fmt.Sprintf("no node has the event of its removal; the last event was %s at %s", f.events[0].Kind, f.clock(f.events[0].Time)))
	}
	text := cmp.Or(last.Cause, string(last.Kind))
	if last.Text != "" && last.Text != text {
		text += ", " + last.Text
	}
	if !last.LastHeartbeat.IsZero() {
		text += ", last heartbeat at " + f.clock(last.LastHeartbeat)
	}
	if last.Late {
		text += ", some time before the node learned of it"
	}
	var known api.Finding
	if last.Kind == api.EventExpired || last.Kind == api.EventConnectionLost { // another node may have recorded it
		known.Node = last.Actor
	}
	return stop(findingOf(last, known), "was removed", text)
}

// kind stops if a persistent instance hides an ephemeral one that would get traffic.
func kind(f *facts) outcome {
	const hides = "a persistent instance hides the ephemeral registration of the same address"
	switch i := f.instance; {
	case i == nil && f.kind != naming.KindNone && len(f.events) == 0:
		ephemeral := f.kind == naming.KindEphemeral
		return note(api.ReasonWrongKind, "the service is "+kindWord(ephemeral)+", and refuses "+kindWord(!ephemeral)+" instances")
	case i == nil:
		return skipped()
	case i.Ephemeral || len(f.publications) == 0:
		return outcome{result: api.ResultOK}
	case !i.InTraffic && i.Override == nil && slices.ContainsFunc(f.publications, func(p publication) bool { return p.usable }):
		return stop(api.Finding{Reason: api.ReasonWrongKind}, "is out of traffic", hides)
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
	text := "the newer registration of " + winner + " hides that of " + strings.Join(i.OtherPublishers, ", ")
	usable := func(other bool) bool {
		return slices.ContainsFunc(f.publications, func(p publication) bool {
			return p.usable && slices.Contains(i.OtherPublishers, p.publisher) == other
		})
	}
	if i.InTraffic || usable(false) || !usable(true) {
		return note(api.ReasonOtherPublisher, text)
	}
	return stop(api.Finding{Reason: api.ReasonOtherPublisher, Cause: consistency.CauseRegistered.String(), Time: i.Registered, Node: i.Node, Actor: winner},
		"is out of traffic", text)
}

func enabled(f *facts) outcome {
	if f.instance == nil {
		return storedOverride(f)
	}
	i, o := f.instance, cmp.Or(f.instance.Override, new(api.Override))
	switch {
	case o.Drain != nil:
		text := strings.TrimSuffix("drained: "+o.Drain.Reason, ": ")
		if !o.Drain.Until.IsZero() {
			text += ", until " + f.clock(o.Drain.Until)
		}
		why := api.Finding{Reason: string(api.EventDrained), Cause: consistency.CauseOperator.String(), Time: o.Drain.Since, Actor: o.Drain.By}
		return stop(findingOf(latest(f.events, api.EventDrained), why), "is out of traffic", text)
	case !i.Enabled:
		return f.outOfTraffic(api.ReasonDisabled, "enabled=false", o.Enabled != nil)
	case i.Override != nil:
		return ok("it has an override by %s", cmp.Or(o.By, "an operator"))
	}
	return ok("no override")
}

func weight(f *facts) outcome {
	if i := f.instance; i.Weight == 0 {
		return f.outOfTraffic(api.ReasonNoWeight, "weight=0", i.Override != nil && i.Override.Weight != nil)
	}
	return ok("%g", f.instance.Weight)
}

// outOfTraffic names the author of a value that keeps traffic away.
func (f *facts) outOfTraffic(reason, value string, overridden bool) outcome {
	i := f.instance
	if !overridden {
		why := api.Finding{Reason: reason, Cause: consistency.CauseRegistered.String(), Time: i.Registered, Node: i.Node, Actor: i.Connection}
		return stop(findingOf(latest(f.events, api.EventRegistered, api.EventChanged), why), "is out of traffic", "its client registered it with "+value)
	}
	text := "an operator set " + value
	if !i.Override.Expires.IsZero() {
		text += " until " + f.clock(i.Override.Expires)
	}
	// The override has only the author of its last change, which may concern another value.
	last := api.Event{Time: i.Override.Time, Actor: i.Override.By}
	if n := slices.IndexFunc(f.events, func(e api.Event) bool {
		return e.Kind == api.EventChanged && slices.Contains(strings.Fields(strings.ReplaceAll(e.New, ",", " ")), value)
	}); n >= 0 {
		last = f.events[n]
	}
	return stop(findingOf(last, api.Finding{Reason: reason, Cause: consistency.CauseOperator.String()}), "is out of traffic", text)
}
