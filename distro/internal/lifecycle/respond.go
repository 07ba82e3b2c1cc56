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

// Respond returns the response for e, which is one of all. Call [Resolve] first. lastHeartbeat is that of an HTTP
// client, which its node does not publish as long as nothing challenges the entry.
func Respond(e *Entry, lastHeartbeat naming.Stamp, all []Entry) Response {
	switch {
	case e.Kind == Heartbeat:
		return respondForHeartbeat(e, lastHeartbeat, all)
	case e.connected() && Challenged(e, all):
		return Ask
	case !e.connected() && e.Covered:
		return Withdraw
	}
	return Keep
}

func respondForHeartbeat(e *Entry, lastHeartbeat naming.Stamp, all []Entry) Response {
	current := *e
	current.Heard = max(e.Heard, lastHeartbeat)
	replaces := func(o *Entry) bool {
		if o == e || o.Kind != Heartbeat {
			return false
		}
		heardLater := o.Standing != Unconfirmed && supersedes(o, &current)
		return deregisters(o, e) || heardLater || o.eligible() && outranks(o, &current)
	}
	switch {
	case anyOf(all, replaces):
		return Withdraw
	case current.Heard > e.Heard && Challenged(e, all):
		return Refresh
	}
	return Keep
}

// Challenged reports whether another entry has a statement that the client of e is not known to have outlived.
func Challenged(e *Entry, all []Entry) bool {
	return anyOf(all, func(o *Entry) bool {
		switch {
		case o == e || o.Kind != e.Kind:
			return false
		case e.Kind == Heartbeat:
			return o.Heard >= e.Heard
		}
		return supersedes(o, e) || deregisters(o, e) || o.Life.Left > e.Heard
	})
}
