package events

import (
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

// HideClient removes what identifies a client from the event of a service, unless identified accepts that service.
// Operators and nodes stay as actors, and instances keep their addresses.
func HideClient(e *api.Event, identified naming.Visibility) {
	if e.Service == "" || identified.Shows(serviceOf(e)) {
		return
	}
	if e.Actor != "" && !hasPublicActor(e) {
		e.Actor, e.App = api.Hidden, ""
	}
	switch {
	case e.Kind == api.EventConnectionLost:
		e.Text = "its connection ended, and its client did not return"
	case isOfPush(e.Kind):
		e.Address = api.Hidden
		setMessage(e, api.Hidden)
	}
}

// isOfPush reports whether the events of a kind have the address and the agent of a subscriber.
func isOfPush(kind api.EventKind) bool {
	return kind == api.EventPushFailed || kind == api.EventPushDenied || kind == api.EventSubscriberDropped
}

// hasPublicActor reports whether the actor of an event is certainly an operator or a node.
func hasPublicActor(e *api.Event) bool {
	causes := []consistency.Cause{
		consistency.CauseOperator, consistency.CauseHeartbeatExpired, consistency.CauseNodeLost, consistency.CauseCheckFailed,
		consistency.CauseCheckPassed, consistency.CauseChecksOff, consistency.CauseInstanceGone, consistency.CauseOverrideExpired,
		consistency.CauseServiceExpired, consistency.CauseEndReached,
	}
	return e.Actor == e.Node || slices.ContainsFunc(causes, func(c consistency.Cause) bool { return c.String() == e.Cause })
}
