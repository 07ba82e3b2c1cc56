package lifecycle

// Liveness is what one node knows about the client of an entry.
type Liveness uint8

// The values of Liveness.
const (
	Attached    Liveness = iota // a living node has the client
	Orphan                      // its connection or its node is lost, and it has time to register elsewhere
	Leaving                     // a peer has removed it unrequested; it is listed until a sync round confirms that
	Unconfirmed                 // the same for an entry that was not listed; it supersedes nothing until then
	Ended                       // it is deregistered or removed, or the grace period of its node is over
)

// Entry is a statement as one node sees it.
type Entry struct {
	Statement
	Publisher string
	Node      string // with Boot, the run of the node that has made the statement
	Boot      uint64
	Liveness  Liveness
	Expired   bool // the heartbeats of an HTTP client have timed out

	Covered bool // the last result of [Resolve]
	Listed  bool // set by Resolve
}

// listable reports whether the liveness of an entry allows it to be listed.
func (e *Entry) listable() bool {
	return e.Liveness == Attached || e.Liveness == Orphan || e.Liveness == Leaving
}

// eligible reports whether nothing has ended the entry.
func (e *Entry) eligible() bool { return e.listable() && !e.Covered }

// held reports whether a living node vouches for the client.
func (e *Entry) held() bool { return e.Liveness == Attached && !e.Adopted && !e.Covered }

// connected reports whether the client has an open connection to a living node.
func (e *Entry) connected() bool { return e.Liveness == Attached && e.Kind != Heartbeat }

// anyOf reports whether one of the entries fits.
func anyOf(all []Entry, fits func(*Entry) bool) bool {
	for n := range all {
		if fits(&all[n]) {
			return true
		}
	}
	return false
}

// anyRival reports whether another entry of the kind of e fits.
func anyRival(e *Entry, all []Entry, fits func(*Entry) bool) bool {
	return anyOf(all, func(o *Entry) bool { return o != e && o.Kind == e.Kind && fits(o) })
}
