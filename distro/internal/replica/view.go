package replica

import (
	"cmp"
	"slices"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// at returns the entries at an address. The slice is valid until the next call.
func (c *Core) at(a address) []*entry {
	clear(c.found) // an entry in the spare capacity would keep its whole log from the garbage collector
	c.found = c.found[:0]
	for e := c.entries[a.hash]; e != nil; e = e.next {
		if e.isAt(a) {
			c.found = append(c.found, e)
		}
	}
	return c.found
}

// viewsOf returns entries as package lifecycle takes them. The slice is valid until the next call.
func (c *Core) viewsOf(all []*entry) []lifecycle.Entry {
	c.views = c.views[:0]
	for _, e := range all {
		c.views = append(c.views, e.view())
	}
	return c.views
}

func (e *entry) view() lifecycle.Entry {
	if e.seq == 0 && e.state == removed { // it is about to be written or dropped, and says nothing
		return lifecycle.Entry{Statement: lifecycle.Statement{Kind: lifecycle.Probe}, Liveness: lifecycle.Ended}
	}
	timedOut := e.cause == consistency.CauseHeartbeatExpired || e.cause == consistency.CauseNodeLost
	return lifecycle.Entry{
		Statement: e.shownStatement(), Publisher: e.publisher, Node: e.log.Node, Boot: e.log.Boot,
		Liveness: e.liveness(), Expired: e.state.tombstone() && timedOut, Covered: e.covered,
	}
}

// shownStatement returns the statement by which an entry is judged. A pending removal still shows the last content that
// has arrived, which a deregistration may have ended before the registration that the removal belongs to.
func (e *entry) shownStatement() lifecycle.Statement {
	s := e.Statement
	if e.state == pending && e.http() {
		s.Time, s.Since = e.touched, e.touched
	}
	return s
}

func (e *entry) liveness() lifecycle.Liveness {
	switch {
	case e.state == unseen || e.log.hearsay:
		return lifecycle.Unconfirmed
	case e.outlivesItsLog():
		// As Ended, it would take the client's previous entry off the list before the log is listed again.
		return lifecycle.Unconfirmed
	case e.state == removed || e.log.ended != 0:
		return lifecycle.Ended
	case e.state == pending:
		return lifecycle.Leaving
	case e.attached():
		return lifecycle.Attached
	}
	return lifecycle.Orphan
}

// outlivesItsLog reports whether the origin has heard the client of a registration after the end of its log.
func (e *entry) outlivesItsLog() bool {
	return e.log.ended != 0 && e.state == live && e.Heard > e.log.ended
}

// resolve decides which entries of an address are covered, and which ones are to be listed.
func (c *Core) resolve(all []*entry) []lifecycle.Entry {
	views := c.viewsOf(all)
	lifecycle.Resolve(views)
	for n, e := range all {
		// If the origin of an ended log returns, its entries are not held as long as anything supersedes them.
		e.covered = views[n].Covered || e.log.ended != 0
	}
	return views
}

// row is what clients see at an address; the zero value if that is nothing.
type row struct {
	instance *naming.Registration
	life     naming.Life
}

func (r row) equal(o row) bool {
	if r.instance == nil || o.instance == nil {
		return r.instance == o.instance
	}
	// A new life can end an override.
	return r.instance.Equal(o.instance) && r.life.Left == o.life.Left && r.life.Restarted == o.life.Restarted
}

// rowOf returns the row of the listed entries of an address.
func rowOf(all []*entry) row {
	var first *entry
	for _, e := range all {
		if e.listed && (first == nil || e.comparePrecedence(first) < 0) {
			first = e
		}
	}
	if first == nil {
		return row{}
	}
	return row{first.shown(), first.Life}
}

// change runs a function that changes an entry, and then brings its address up to date.
func (c *Core) change(e *entry, a address, mutate func()) {
	before := rowOf(c.at(a))
	mutate()
	e.dirty = true
	c.review(a, before, e)
}

// refresh brings an address up to date with the state of the logs that have its entries.
func (c *Core) refresh(a address) { c.review(a, rowOf(c.at(a)), nil) }

// review applies the rules of package lifecycle to an address. before is what clients saw until now, and changed the
// entry with a new state, if any.
func (c *Core) review(a address, before row, changed *entry) {
	all := c.at(a)
	views := c.resolve(all)
	for len(all) > 1 && c.respond(all, views, changed) {
		views = c.resolve(all)
	}
	c.list(a, all, views, before, changed)
	c.retire(a, all, views)
	// These two review the address again, which reuses the slice.
	if n := slices.IndexFunc(all, func(e *entry) bool { return c.mustAdopt(e, all) }); n >= 0 {
		c.adopt(all[n])
	} else {
		c.followProbes(all)
	}
}

// list queues the writes that make the table show the listed entries of an address.
func (c *Core) list(a address, all []*entry, views []lifecycle.Entry, before row, changed *entry) {
	var unlisted []*entry
	for n, e := range all {
		if e.listed && !views[n].Listed {
			unlisted = append(unlisted, e)
		}
		e.dirty = views[n].Listed && (e.dirty || !e.listed)
		e.listed = views[n].Listed
	}
	after := rowOf(all)
	queue := func(e *entry, w consistency.Write) {
		w.Key = consistency.Key{Service: a.service.key, Publisher: e.publisher, Instance: a.key}
		w.Quiet = before.equal(after)
		if e.log.outdated || changed != nil && changed.seq <= changed.log.backlog {
			w.Source = consistency.SourceCatchUp
		}
		c.changes = append(c.changes, w)
	}
	for _, e := range unlisted {
		// The table has one key for all entries of a publisher. If another one is listed, it replaces e.
		if !slices.ContainsFunc(all, func(o *entry) bool { return o.listed && o.publisher == e.publisher }) {
			queue(e, c.describeRemoval(e, all, before, after))
		}
	}
	for _, e := range all {
		if e.dirty {
			e.dirty = false
			queue(e, e.describe())
		}
	}
}

// describe returns the write that lists an entry. Version, cause and actor come from the logs, so that all nodes agree
// about them.
func (e *entry) describe() consistency.Write {
	w := consistency.Write{Cause: e.cause}
	w.Instance, w.Version, w.Life = e.shown(), e.version(), e.Life
	if e.state == absent {
		w.Cause = consistency.CauseConnectionClosed
	}
	if !w.Cause.Requested() {
		w.Step, w.Actor = consistency.StepMarked, e.log.Node
	}
	return w
}

// describeRemoval returns the write that takes an entry out of the table. The actor differs between nodes only where
// each one concludes by itself.
func (c *Core) describeRemoval(e *entry, all []*entry, before, after row) consistency.Write {
	if after.instance == nil || e.http() {
		e = lastWord(e, all)
	}
	w := consistency.Write{Cause: e.cause, Step: consistency.StepRemoved, Actor: e.log.Node}
	w.Version = e.version()
	switch {
	case e.lostWithItsNode():
		w.Cause, w.Actor = consistency.CauseNodeLost, c.own.Node
	case !e.state.tombstone():
		w.Cause, w.Actor = consistency.CauseRegisteredElsewhere, c.own.Node
	case e.cause.Requested():
		w.Step, w.Actor = consistency.StepWritten, e.instance.ID
	}
	if before.equal(after) && after.instance != nil && after.instance.IsCopy() { // another link has the same copy
		w.Cause = consistency.CauseRegisteredElsewhere
	}
	return w
}

// lostWithItsNode reports whether the grace period of an entry's log has ended while the entry was registered.
func (e *entry) lostWithItsNode() bool {
	dropped := e.seq == 0 && e.cause == consistency.CauseNodeLost
	return dropped || e.log.ended != 0 && !e.state.tombstone()
}

// lastWord returns the entry that says how the client of e has ended, perhaps after a move.
func lastWord(e *entry, all []*entry) *entry {
	final := func(o *entry) bool {
		return o.lostWithItsNode() || o.state.tombstone() && o.cause != consistency.CauseRegisteredElsewhere
	}
	if final(e) && !e.http() {
		return e
	}
	last := e
	for _, o := range all {
		order := cmp.Or(cmp.Compare(o.Time, last.Time), cmp.Compare(o.Heard, last.Heard))
		if o.Kind == e.Kind && final(o) && (order > 0 || order == 0 && !final(last)) {
			last = o
		}
	}
	return last
}

// keptHistory is the number of tombstones of an address that stay in the index even if they are redundant.
const keptHistory = 8

// retire takes a redundant tombstone out of the index, so that a client which reconnects all the time does not slow
// down the review of its address. The tombstone stays in its log, for the peers.
func (c *Core) retire(a address, all []*entry, views []lifecycle.Entry) {
	if len(all) <= keptHistory {
		return
	}
	var history []int // the oldest first
	for n, e := range slices.Backward(all) {
		if e.state == removed && e.seq != 0 {
			history = append(history, n)
		}
	}
	for _, n := range history[:min(max(len(history)-keptHistory, 0), keptHistory)] {
		if lifecycle.Redundant(&views[n], views) {
			c.drop(all[n], a)
		}
	}
}
