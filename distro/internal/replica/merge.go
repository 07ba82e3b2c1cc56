package replica

import (
	"slices"
	"time"
)

// apply takes a part of a log. It returns the replica, which may be a new one.
func (c *Core) apply(l *log, p *part) *log {
	// The earlier parts of a transfer lack the keys that change later in their sender's log. A shorter log cannot
	// finish that transfer, because it has those keys before this part.
	finishesAnother := p.to > l.length && p.length < l.goal
	if finishesAnother && l.alive {
		return l
	}
	if finishesAnother || p.floor > max(l.length, l.base) { // or tombstones are forgotten that have not arrived here
		if l.length > 0 {
			l = c.renew(l)
		}
		if p.from > 0 {
			return l
		}
		l.base = p.floor
	}
	l.meet(p.length)
	if p.from > l.length || p.to <= l.length {
		return l
	}
	c.changes = slices.Grow(c.changes, len(p.data))
	for n := range p.data {
		if d := &p.data[n]; d.seq > l.length {
			c.merge(l, d)
		}
	}
	l.length, l.goal, l.behindAt = p.to, p.length, time.Time{}
	c.noteGrowth(l)
	l.reviewing = l.reviewing || !l.alive // its HTTP clients may be this node's now
	return l
}

// renew begins a new replica of a log, which is transferred from the start. The old one is kept
// like that of a dead origin until the new one is complete. An entry that this does not
// confirm, because its tombstone is forgotten, goes with the old replica after a sync round.
func (c *Core) renew(l *log) *log {
	l.alive, l.outdated, l.reviewing, l.lostAt, l.deadline = false, true, false, c.now, time.Time{}
	delete(c.logs, l.Origin)
	next := c.log(l.Origin)
	if next != nil {
		next.ended, next.hearsay, next.watched = l.ended, l.hearsay, l.watched
	}
	return next
}

// merge takes an entry of another log.
func (c *Core) merge(l *log, d *datum) {
	c.clock.observe(c.now, d.Heard)
	s := c.service(d.service)
	a := s.at(d.instance.Key())
	e := c.enter(l, a, d.publisher, d.instance)
	d.keepKind(e)
	to := c.stateAfter(e, d)
	c.change(e, a, func() {
		if to == pending && e.state != pending {
			e.touched = e.Time
		}
		e.Statement = d.Statement
		e.cause = d.cause
		if to == live {
			e.reach = min(e.reach, reached) // a registration ends a mark
		}
		e.epoch++
		l.put(e, a, d.seq, to)
		if to == pending || to == unseen {
			c.wait(e, &wait{since: c.now, lost: c.now, cause: d.cause})
		}
		if to != pending {
			s.share(e.publisher, d.instance)
			e.instance = d.instance
		}
	})
}

// stateAfter returns the state in which a datum leaves its entry. A removal that no client has requested waits for a
// sync round, unless no client can have seen the entry.
func (c *Core) stateAfter(e *entry, d *datum) state {
	deregisteredSince := d.Ends >= e.Since // in a change that this replica has skipped
	beforeStart := !c.loaded && d.seq <= e.log.backlog
	switch {
	case !d.tombstone:
		return live
	case d.cause.Requested() || beforeStart || c.unverified(e.log) || e.log.ended != 0:
		return removed
	case e.state.showable() && !e.covered && !deregisteredSince:
		return pending
	}
	return unseen
}
