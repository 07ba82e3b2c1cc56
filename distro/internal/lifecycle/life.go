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
	otherProtocol                     // the address has a process of the other own kind, and none of this one
	overlappingSuccessor              // the previous process has deregistered after the registration
)

// registration is a statement whose life is being decided.
type registration struct {
	Statement
	opened      naming.Stamp // when its connection was opened
	predecessor *Entry       // nil if there is none
	inherited   naming.Life  // the life that a reconnect continues
}

func newRegistration(s Statement, opened naming.Stamp, all []Entry) registration {
	r := registration{Statement: s, opened: opened, inherited: s.Life}
	r.predecessor = lastBefore(s, all, s.Kind.sameLayer)
	if s.hasLife() || r.predecessor == nil {
		return r
	}
	r.inherited = r.predecessor.Life
	// One process never uses both protocols. It shares the overrides of the other one, but not its Born.
	if r.predecessor.Kind != s.Kind {
		r.inherited.Born = r.earlierBorn(all)
	}
	return r
}

// earlierBorn returns the Born of the last process of the registration's kind; 0 if there is none, or it has ended.
func (r *registration) earlierBorn(all []Entry) naming.Stamp {
	e := lastBefore(r.Statement, all, func(k Kind) bool { return k == r.Kind })
	if e == nil {
		return 0
	}
	exited := e.ReturnBy != 0 && e.ReturnBy < r.opened
	if exited || e.deregistered() || e.Expired {
		return 0
	}
	return e.Life.Born
}

// Inherit returns the life of a registration whose connection was opened at a time. If s has a life already, Inherit
// corrects it for the entries that have arrived since. See "Lives" in the package comment.
func Inherit(s Statement, opened naming.Stamp, all []Entry) naming.Life {
	r := newRegistration(s, opened, all)
	life := r.inherited
	class, born := r.classify(all)
	life.Born = born
	switch class {
	case reconnect, firstSeen, otherProtocol:
		// Restarted stays, or a node that merely lacks the history of the address would end drains.
	case restart:
		life.Restarted = born
	case overlappingSuccessor:
		// The deregistration is dated just before the registration, so that only the predecessor's overrides end.
		life.Left = born - 1
		life.Restarted = born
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

// classify returns the class of the registration, and the Born of its process.
func (r *registration) classify(all []Entry) (result class, born naming.Stamp) {
	born = r.Since
	switch {
	case r.followsKnownEnd():
		result = restart
	case !r.hasLife() && r.predecessorGone():
		result = firstSeen
	case r.inherited.Born == 0:
		result = otherProtocol
	default:
		result = reconnect
		born = r.inherited.Born
	}
	switch {
	case r.succeedsConnection(born, all):
		return overlappingSuccessor, r.Since
	case r.succeedsOtherProtocol(born, all):
		return overlappingSuccessor, born
	}
	return result, born
}

// succeedsConnection reports whether a connection has registered beside one of the same life, which has deregistered
// since. Until then, such a successor looks like a reconnect.
func (r *registration) succeedsConnection(born naming.Stamp, all []Entry) bool {
	return r.Kind == Connection && anyOf(all, func(e *Entry) bool {
		registeredMeanwhile := e.Since < r.Since && r.Since < e.Time
		return e.Kind == Connection && e.deregistered() && e.Life.Born == born && registeredMeanwhile
	})
}

// succeedsOtherProtocol reports whether the process has begun beside an older one of the other own kind, which has
// deregistered since. It compares Born and not Since, which each reconnect and each HTTP request raises.
func (r *registration) succeedsOtherProtocol(born naming.Stamp, all []Entry) bool {
	accountedFor := r.inherited.Left >= born-1
	if accountedFor {
		return false
	}
	older := func(e *Entry) bool { return e.Kind.otherProtocol(r.Kind) && e.Life.Born < born }
	handsOver := func(e *Entry) bool { return older(e) && e.deregistered() && born < e.Time }
	// The deregistration may have come from a second process beside the older one, whose drain must stay.
	stillRuns := func(e *Entry) bool { return older(e) && e.held() }
	return anyOf(all, handsOver) && !anyOf(all, stillRuns)
}

// followsKnownEnd reports whether the predecessor's process has ended before the registration, and the inherited life
// does not account for that yet.
func (r *registration) followsKnownEnd() bool {
	// The connection of a link says nothing about the process behind a copy.
	if r.predecessor == nil || !r.Kind.own() {
		return false
	}
	return r.predecessorEnd() > r.inherited.Restarted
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

// lastBefore returns the entry that had a client last, among those of some kinds that began before s; nil if there is
// none.
func lastBefore(s Statement, all []Entry, fits func(Kind) bool) (last *Entry) {
	for n := range all {
		e := &all[n]
		candidate := e.Since < s.Since && fits(e.Kind)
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
