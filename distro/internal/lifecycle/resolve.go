package lifecycle

import (
	"cmp"
	"slices"
)

// Standing is what one node knows about the client of an entry.
type Standing uint8

// The standings, from the most alive. The first three can be listed.
const (
	Attached    Standing = iota // a living node has the client
	Orphan                      // its connection or its node is lost, and it has time to register elsewhere
	Leaving                     // a peer has removed it unrequested; it is listed until a sync round confirms that
	Unconfirmed                 // the same for an entry that was not listed; it covers nothing until then
	Ended
)

// Entry is a statement as one node sees it.
type Entry struct {
	Statement
	Publisher string
	Node      string // with Boot, the run of the node that has made the statement
	Boot      uint64
	Standing  Standing
	Expired   bool // the heartbeats of an HTTP client have timed out

	Covered bool // the last result of [Resolve]
	Listed  bool // set by Resolve
}

// Resolve sets Covered and Listed for the entries of one address.
func Resolve(all []Entry) {
	witnesses := appendWitnesses(make([]*Entry, 0, 8), all)
	for n := range all {
		e := &all[n]
		e.Covered = e.Standing <= Leaving && slices.ContainsFunc(witnesses, func(o *Entry) bool { return covers(o, e) })
	}
	for n := range all {
		e := &all[n]
		e.Listed = e.eligible() && !e.hidden(all)
	}
}

// covers reports whether o ends e.
func covers(o, e *Entry) bool {
	return deregisters(o, e) || !e.held() && o.Standing != Unconfirmed && supersedes(o, e)
}

// deregisters reports whether o has a deregistration that may have come from the client of e.
func deregisters(o, e *Entry) bool {
	switch {
	case o.Kind != e.Kind || o.Ends == 0:
		return false
	case e.Kind == Heartbeat:
		return o.Ends >= e.Time
	case o.Publisher == e.Publisher && o.Ends == o.Since: // a link has withdrawn a copy in the name of its previous connection
		return o.Time > e.Heard
	}
	return o.Ends > e.Heard
}

// supersedes reports whether o may be where the client of e has gone.
func supersedes(o, e *Entry) bool {
	switch {
	case o == e || o.Kind != e.Kind:
		return false
	case e.Kind == Heartbeat:
		expiredSince := o.Heard == e.Heard && o.Expired && !e.Expired
		return o.Time >= e.Time && (o.Heard > e.Heard || expiredSince)
	}
	return o.Since > e.Heard
}

// held reports whether a living node vouches for the client.
func (e *Entry) held() bool { return e.Standing == Attached && !e.Adopted && !e.Covered }

// eligible reports whether nothing has ended the entry.
func (e *Entry) eligible() bool { return e.Standing <= Leaving && !e.Covered }

// hidden reports whether another entry is listed instead of e. Unlike covering, that lasts only as long as the other
// entry does.
func (e *Entry) hidden(all []Entry) bool {
	if e.connected() {
		return false
	}
	return anyOf(all, func(o *Entry) bool {
		switch {
		case o == e || !o.eligible():
			return false
		case o.Publisher == e.Publisher:
			return outranks(o, e)
		}
		return e.Standing != Attached && o.Standing == Attached && o.Kind.sameLayer(e.Kind) && o.Heard > e.Time
	})
}

// connected reports whether the client has an open connection to a living node.
func (e *Entry) connected() bool { return e.Standing == Attached && e.Kind != Heartbeat }

// outranks orders the entries that several nodes have of one publisher. The order is total, so that of two nodes with
// the same HTTP client exactly one gives way.
func outranks(o, e *Entry) bool {
	return cmp.Or(
		prefer(o.Standing != Leaving, e.Standing != Leaving),
		cmp.Compare(o.Time, e.Time),
		prefer(o.Standing == Attached, e.Standing == Attached),
		cmp.Compare(o.Heard, e.Heard),
		prefer(!o.Adopted, !e.Adopted),
		cmp.Compare(o.Node, e.Node),
		cmp.Compare(o.Boot, e.Boot),
	) > 0
}

// Redundant reports whether an entry that is not listed can be forgotten, because another one says more.
func Redundant(e *Entry, all []Entry) bool {
	return anyOf(all, func(o *Entry) bool {
		return o.Standing != Unconfirmed && supersedes(o, e) && o.Ends >= e.Ends && o.Life.Left >= e.Life.Left
	})
}

// appendWitnesses appends the entries with which all others must be compared. Of the open connections that have never
// deregistered, the newest covers whatever an older one does. So an address with many publishers does not cost their
// square.
func appendWitnesses(witnesses []*Entry, all []Entry) []*Entry {
	var newest [Probe + 1]*Entry
	for n := range all {
		switch e := &all[n]; {
		case !e.connected() || e.Ends != 0:
			witnesses = append(witnesses, e)
		case newest[e.Kind] == nil || e.Since > newest[e.Kind].Since:
			newest[e.Kind] = e
		}
	}
	return slices.DeleteFunc(append(witnesses, newest[:]...), func(e *Entry) bool { return e == nil })
}

// anyOf reports whether one of the entries fits.
func anyOf(all []Entry, fits func(*Entry) bool) bool {
	for n := range all {
		if fits(&all[n]) {
			return true
		}
	}
	return false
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
