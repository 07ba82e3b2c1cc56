package lifecycle

import (
	"math"

	"rollcall/naming"
)

// class says how a registration relates to the process that had its address before.
type class uint8

const (
	reconnect            class = iota // the same process, as far as this node can tell
	firstSeen                         // there is no process to continue, but no proof that one has ended either
	restart                           // the previous process is known to have ended before the registration
	overlappingSuccessor              // the previous process has deregistered after the registration
)

// registration is a statement whose life is being decided.
type registration struct {
	Statement
	opened      naming.Stamp // when its connection was opened
	predecessor *Entry       // nil if there is none
}

// Inherit returns the life of a registration whose connection was opened at a time. If s has a life already, Inherit
// corrects it for the entries that have arrived since. See "Lives" in the package comment.
func Inherit(s Statement, opened naming.Stamp, all []Entry) naming.Life {
	r := registration{s, opened, predecessor(s, all)}
	life := r.inheritedLife()
	switch r.classify(all) {
	case reconnect:
	case firstSeen:
		// Restarted stays, or a node that merely lacks the history of the address would end drains.
		life.Born = s.Since
	case restart:
		life.Born = s.Since
		life.Restarted = s.Since
	case overlappingSuccessor:
		// The deregistration is dated just before the registration, so that only the predecessor's overrides end.
		life = naming.Life{Born: s.Since, Left: s.Since - 1, Restarted: s.Since}
	}
	// The predecessor may have been registered by a node that had not received a deregistration.
	for n := range all {
		left := all[n].Life.Left
		missed := life.Left < left && left < s.Since
		if missed && !outlived(left, all) {
			life.Left = left
		}
	}
	return life
}

func (r *registration) classify(all []Entry) class {
	result := reconnect
	born := r.inheritedLife().Born
	switch {
	case r.followsKnownEnd():
		result = restart
		born = r.Since
	case !r.hasLife() && r.predecessorGone():
		result = firstSeen
		born = r.Since
	}
	// A successor that starts while its predecessor runs looks like a reconnect, until the predecessor deregisters.
	handsOver := func(e *Entry) bool {
		// Only a gRPC connection can fit: Since equals Time for HTTP, and a copy is never deregistered.
		registeredMeanwhile := e.Since < r.Since && r.Since < e.Time
		return e.deregistered() && e.Life.Born == born && registeredMeanwhile
	}
	if r.Kind.own() && anyOf(all, handsOver) {
		return overlappingSuccessor
	}
	return result
}

// inheritedLife returns the life that a reconnect continues.
func (r *registration) inheritedLife() naming.Life {
	if r.hasLife() || r.predecessor == nil {
		return r.Life
	}
	return r.predecessor.Life
}

// followsKnownEnd reports whether the predecessor's process has ended before the registration, and the inherited life
// does not account for that yet.
func (r *registration) followsKnownEnd() bool {
	// The connection of a link says nothing about the process behind a copy.
	if r.predecessor == nil || !r.Kind.own() {
		return false
	}
	return r.predecessorEnd() > r.inheritedLife().Restarted
}

// predecessorEnd returns when the predecessor's process ended, if that is known to be before the registration;
// otherwise 0.
func (r *registration) predecessorEnd() naming.Stamp {
	p := r.predecessor
	switch {
	case p.deregistered() && p.Time < r.Since:
		return p.Time
	case r.openedInTime():
		return 0
	}
	return p.ReturnBy // 0 unless the client has closed its connection itself
}

// predecessorGone reports whether no entry is left whose life the registration could continue.
func (r *registration) predecessorGone() bool {
	if r.predecessor == nil {
		return true
	}
	return !r.predecessor.listable() && !r.openedInTime()
}

// openedInTime reports whether the connection was opened while the predecessor's client was expected back. The opening
// decides because an SDK reconnects at once, even if it registers seconds later. A new process does not.
func (r *registration) openedInTime() bool { return r.opened <= r.predecessor.ReturnBy }

// predecessor returns the entry that had a client last, among those that began before s; nil if there is none.
func predecessor(s Statement, all []Entry) (last *Entry) {
	for n := range all {
		e := &all[n]
		candidate := e.Since < s.Since && e.Kind.sameLayer(s.Kind)
		if !candidate {
			continue
		}
		if last == nil || e.lastPresent() > last.lastPresent() {
			last = e
		}
	}
	return last
}

// lastPresent returns when an entry last had a client.
func (e *Entry) lastPresent() naming.Stamp {
	// A peer that fetches a log can get the entry of a closed connection before its removal, and sees it as held.
	if e.held() && e.ReturnBy == 0 {
		return math.MaxUint64
	}
	return max(e.Heard, e.ReturnBy)
}

// outlived reports whether another process had the address both before and after a deregistration. The overrides of
// the address then belong to that process, and must not end.
func outlived(left naming.Stamp, all []Entry) bool {
	return anyOf(all, func(e *Entry) bool {
		thereBefore := e.Kind.own() && e.Since < left
		// A heartbeat proves no second process: it may be a late one of the client that has deregistered.
		heardAfter := e.Kind == Connection && e.Heard > left
		return thereBefore && (heardAfter || e.held())
	})
}
