package lifecycle

import "rollcall/naming"

// Response is what a node must do about one of its own registrations, in view of the other entries of the address.
type Response uint8

// The responses.
const (
	Keep     Response = iota
	Ask               // ask the client whether it is alive, and publish its answer as [Statement].Heard
	Refresh           // publish the last heartbeat as Heard
	Withdraw          // remove the entry, because the client is elsewhere or has deregistered there
)

// Respond returns the response for e, given the entries of its address. Call [Resolve] first. lastHeartbeat is that of
// an HTTP client, which its node does not publish as long as nothing challenges the entry. See "Responses" in the
// package comment.
func Respond(e *Entry, lastHeartbeat naming.Stamp, all []Entry) Response {
	switch {
	case e.Kind == Heartbeat:
		return respondForHeartbeat(e, lastHeartbeat, all)
	case e.connected():
		// Even a covered entry is not withdrawn: its client may be a second process, which the answer will show.
		if Challenged(e, all) {
			return Ask
		}
	case e.Covered:
		return Withdraw
	}
	return Keep
}

func respondForHeartbeat(e *Entry, lastHeartbeat naming.Stamp, all []Entry) Response {
	current := *e
	current.Heard = max(e.Heard, lastHeartbeat)
	replaces := func(o *Entry) bool {
		listedInstead := o.eligible() && outranks(o, &current)
		return deregisters(o, e) || supersedes(o, &current) || listedInstead
	}
	hasUnpublishedHeartbeat := current.Heard > e.Heard
	switch {
	case anyRival(e, all, replaces):
		return Withdraw
	case hasUnpublishedHeartbeat && Challenged(e, all):
		return Refresh
	}
	return Keep
}

// Challenged reports whether another entry has a statement that the client of e is not known to have outlived.
func Challenged(e *Entry, all []Entry) bool {
	if e.Kind == Heartbeat {
		return anyRival(e, all, func(o *Entry) bool { return o.Heard >= e.Heard }) // an adoption has equal stamps
	}
	// Even a deregistration that does not cover e needs an answer, also that of an HTTP client. Otherwise it would end
	// the overrides of e at the next reconnect; see outlived.
	deregisteredSince := func(o *Entry) bool { return o != e && o.Kind.sameLayer(e.Kind) && o.Life.Left > e.Heard }
	mayBeItsClient := func(o *Entry) bool { return newer(o, e) || deregisters(o, e) }
	return anyOf(all, deregisteredSince) || anyRival(e, all, mayBeItsClient)
}
