package lifecycle

import (
	"math"

	"rollcall/naming"
)

// Inherit returns the life of a registration whose connection was opened at a time. It continues the life of the
// publisher that had the address last, unless that one has deregistered, or has closed its connection and not returned
// in time. An SDK reconnects at once, even if it registers later; a new process does not.
//
// If s has a life already, Inherit corrects it for statements that have arrived since.
func Inherit(s Statement, opened naming.Stamp, all []Entry) naming.Life {
	life, last := s.Life, predecessor(s, all)
	if life.Born == 0 {
		if last != nil {
			life = last.Life
		}
		if last == nil || last.Standing > Leaving && last.ReturnBy < opened {
			life.Born = s.Since
		}
	}
	if last != nil && s.Kind.own() && last.endBefore(s.Since, opened) > life.Restarted {
		life.Born, life.Restarted = s.Since, s.Since
	}
	if s.Kind.own() && anyOf(all, func(e *Entry) bool { return e.handsOver(s.Since, life) }) {
		life = naming.Life{Born: s.Since, Left: s.Since - 1, Restarted: s.Since}
	}
	// The predecessor may have been registered by a node that had not received a deregistration.
	for n := range all {
		if left := all[n].Life.Left; left > life.Left && left < s.Since && !outlived(left, all) {
			life.Left = left
		}
	}
	return life
}

// predecessor returns the entry that had a client last, among those that began before s; nil if there is none.
func predecessor(s Statement, all []Entry) (last *Entry) {
	for n := range all {
		e := &all[n]
		if e.Since < s.Since && e.Kind.sameLayer(s.Kind) && (last == nil || e.lastPresent() > last.lastPresent()) {
			last = e
		}
	}
	return last
}

// lastPresent returns when an entry last had a client.
func (e *Entry) lastPresent() naming.Stamp {
	if e.held() && e.ReturnBy == 0 {
		return math.MaxUint64
	}
	return max(e.Heard, e.ReturnBy)
}

// endBefore returns when the process of an entry ended, if that is known to be before a registration; otherwise 0.
func (e *Entry) endBefore(registered, opened naming.Stamp) naming.Stamp {
	switch {
	case e.deregistered() && e.Time < registered:
		return e.Time
	case e.ReturnBy < opened:
		return e.ReturnBy
	}
	return 0
}

// handsOver reports whether the process of a life has deregistered after another connection registered the address.
// That registration was not a reconnect then, but a successor.
func (e *Entry) handsOver(registered naming.Stamp, life naming.Life) bool {
	return e.Kind == Connection && e.deregistered() && e.Life.Born == life.Born && e.Since < registered && registered < e.Time
}

func (s Statement) deregistered() bool { return s.Life.Left == s.Time }

// outlived reports whether another process had the address both before and after a deregistration.
func outlived(left naming.Stamp, all []Entry) bool {
	return anyOf(all, func(e *Entry) bool {
		heardAfter := e.Kind == Connection && e.Heard > left
		return e.Kind.own() && e.Since < left && (heardAfter || e.held())
	})
}
