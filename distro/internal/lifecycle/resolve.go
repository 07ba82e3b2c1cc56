package lifecycle

import (
	"cmp"
	"slices"
)

// Resolve sets Covered and Listed for the entries of one address. See "Lists" in the package comment.
func Resolve(all []Entry) {
	candidates := appendCoverCandidates(make([]*Entry, 0, 8), all)
	for n := range all {
		e := &all[n]
		e.Covered = e.listable() && slices.ContainsFunc(candidates, func(o *Entry) bool { return covers(o, e) })
	}
	for n := range all {
		e := &all[n]
		e.Listed = e.eligible() && !e.hidden(all)
	}
}

// covers reports whether o ends e.
func covers(o, e *Entry) bool {
	if o.Kind != e.Kind {
		return false
	}
	if deregisters(o, e) {
		return true
	}
	return !e.held() && supersedes(o, e)
}

// deregisters reports whether o has a deregistration that may have come from the client of e. Both are of one kind.
func deregisters(o, e *Entry) bool {
	if e.Kind == Heartbeat {
		// Heard does not matter, so a heartbeat never undoes a deregistration.
		return o.Ends >= e.Time
	}
	notRegisteredAgain := o.Ends == o.Since
	if o.Publisher == e.Publisher && notRegisteredAgain {
		// A link has withdrawn a copy in the name of its previous connection, so the client is known to be the same.
		return o.Time > e.Heard
	}
	return o.Ends > e.Heard
}

// supersedes reports whether o is newer than e, and may end it. Both are of one kind.
func supersedes(o, e *Entry) bool {
	// The sync round of an unconfirmed removal may yet bring the news that the client of e is alive.
	return o.Liveness != Unconfirmed && newer(o, e)
}

// newer reports whether o may be where the client of e has gone. Both are of one kind.
func newer(o, e *Entry) bool {
	if e.Kind != Heartbeat {
		return o.Since > e.Heard
	}
	if o.Time < e.Time {
		return false // the heartbeats of an older registration do not replace a newer one
	}
	// An adoption and an expiry both keep the stamps. Only the expiry ends the other entries of the client.
	expiredSince := o.Heard == e.Heard && o.Expired && !e.Expired
	return o.Heard > e.Heard || expiredSince
}

// hidden reports whether another entry is listed instead of e. Unlike covering, that lasts only as long as the other
// entry does.
func (e *Entry) hidden(all []Entry) bool {
	if e.connected() {
		return false
	}
	return anyOf(all, func(o *Entry) bool { return o.eligible() && hides(o, e) })
}

func hides(o, e *Entry) bool {
	if o.Publisher == e.Publisher {
		return outranks(o, e)
	}
	moreAlive := o.Liveness == Attached && e.Liveness != Attached
	return moreAlive && o.Kind.sameLayer(e.Kind) && o.Heard > e.Time
}

// outranks orders the entries that several nodes have of one publisher. The order is total, so that of two nodes with
// the same HTTP client exactly one gives way.
func outranks(o, e *Entry) bool {
	return cmp.Or(
		prefer(o.Liveness != Leaving, e.Liveness != Leaving),
		cmp.Compare(o.Time, e.Time),
		prefer(o.Liveness == Attached, e.Liveness == Attached),
		cmp.Compare(o.Heard, e.Heard),
		prefer(!o.Adopted, !e.Adopted),
		cmp.Compare(o.Node, e.Node),
		cmp.Compare(o.Boot, e.Boot),
	) > 0
}

// prefer orders true after false.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// Redundant reports whether an entry that is not listed can be forgotten, because another one says more.
func Redundant(e *Entry, all []Entry) bool {
	return anyRival(e, all, func(o *Entry) bool {
		knowsDeregistrations := o.Ends >= e.Ends && o.Life.Left >= e.Life.Left
		return supersedes(o, e) && knowsDeregistrations
	})
}

// appendCoverCandidates appends the entries with which all others must be compared. Of the open connections that have
// never deregistered, the newest covers whatever an older one does. So an address with many publishers does not cost
// their square.
func appendCoverCandidates(candidates []*Entry, all []Entry) []*Entry {
	var newest [Probe + 1]*Entry // by kind
	for n := range all {
		switch e := &all[n]; {
		case !e.connected() || e.Ends != 0:
			candidates = append(candidates, e)
		case newest[e.Kind] == nil || e.Since > newest[e.Kind].Since:
			newest[e.Kind] = e
		}
	}
	return slices.DeleteFunc(append(candidates, newest[:]...), func(e *Entry) bool { return e == nil })
}
