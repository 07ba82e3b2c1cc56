package replica

import (
	"cmp"
	"slices"

	"rollcall/consistency"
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

// visible returns which of the entries of one address readers see, the first one for
// clients.
//
// An attached entry hides orphans: a client that registers elsewhere takes its instance
// over. Of several attached entries clients see the newest, but an own registration before a copy.
func visible(all []*entry) []*entry {
	var orphan *entry
	var attached []*entry
	for _, e := range slices.SortedFunc(slices.Values(all), (*entry).comparePrecedence) {
		switch {
		case !e.state.showable() || ended(e, all):
		case !e.attached():
			if orphan == nil || replacesOrphan(e, orphan) {
				orphan = e
			}
		// Of an HTTP client that several nodes have, only the newest entry counts.
		case !slices.ContainsFunc(attached, func(o *entry) bool { return o.publisher == e.publisher }):
			attached = append(attached, e)
		}
	}
	if attached == nil && orphan != nil {
		return []*entry{orphan}
	}
	return attached
}

// replacesOrphan reports whether e is shown instead of an orphan that precedes it in the order of the table. That
// order goes by clocks, which [entry.newer] overrules for the runs of one node. A copy never replaces a registration.
func replacesOrphan(e, o *entry) bool {
	return e.instance.IsCopy() == o.instance.IsCopy() && e.newer(o)
}

// ended reports whether another entry of the address ends e.
func ended(e *entry, all []*entry) bool {
	return slices.ContainsFunc(all, func(o *entry) bool {
		switch {
		case o == e || o.state != removed:
			return false
		case e.log.vacated && o.expires(e):
			return true
		case !o.follows(e):
			return false
		case e.http:
			// An expired heartbeat is no statement of the client: another node may have the
			// client and be right. An earlier run of the same node has no client.
			return o.cause.Requested() || o.log.Node == e.log.Node
		}
		// A registration ends the client's earlier ones when it ends itself. Otherwise a
		// deregistered instance would show again as the orphan of a dead node.
		return !e.attached()
	})
}

// follows reports whether o is a later statement of the client of e. For an HTTP client clocks
// tell. A connection names those before it.
func (o *entry) follows(e *entry) bool {
	if e.http {
		return o.http && o.publisher == e.publisher && o.newer(e)
	}
	return o.claims != nil && slices.Contains(*o.claims, hashText(0, e.publisher))
}

// expires reports whether o is the expired heartbeat of the client of e. An adopted entry has the time of its original,
// and ends with CauseNodeLost if it has never had a heartbeat.
func (o *entry) expires(e *entry) bool {
	timedOut := o.cause == consistency.CauseHeartbeatExpired || o.cause == consistency.CauseNodeLost
	return timedOut && e.http && o.publisher == e.publisher && o.time >= e.time
}

// deregisters reports whether o is the request of the client of e to remove it.
func (o *entry) deregisters(e *entry) bool {
	return o.state == removed && o.cause.Requested() && o.follows(e)
}

// claim returns what a new registration of a publisher claims: the other publishers of the
// address. They are named, because a time would also cover registrations that this node
// has never seen. Copies and own registrations do not claim each other, and a copy claims only orphans.
func claim(publisher string, i *naming.Instance, all []*entry) *[]uint64 {
	var out []uint64
	for _, e := range all {
		if !e.state.showable() || e.http || e.publisher == publisher {
			continue
		}
		copied := e.instance.IsCopy()
		attachedCopy := copied && e.attached() // it may belong to a second link
		if copied == i.IsCopy() && !attachedCopy {
			out = append(out, hashText(0, e.publisher))
		}
	}
	if out == nil {
		return nil
	}
	return new(out) // a copy, so that the common case allocates nothing
}

// claimOrphans returns the claims of a deregistration that finds no registration of its own: the earlier ones, the
// orphans of its address, and its publisher's entry at another node, which ends as soon as it is an orphan. If that
// entry is a copy, the orphans are the copies, including those that it hides.
func claimOrphans(tombstone *entry, all []*entry) *[]uint64 {
	samePublisher := func(e *entry) bool { return e.listed && e.publisher == tombstone.publisher }
	ofCopy := slices.ContainsFunc(all, func(e *entry) bool { return samePublisher(e) && e.instance.IsCopy() })
	claims := tombstone.claims
	for _, e := range all {
		if !e.state.showable() || e.http || tombstone.follows(e) {
			continue
		}
		orphan := !e.attached() && e.instance.IsCopy() == ofCopy && (e.listed || ofCopy)
		if orphan || samePublisher(e) {
			claims = new(append(slices.Clone(*cmp.Or(claims, new([]uint64))), hashText(0, e.publisher)))
		}
	}
	return claims
}

// earlierDeregistration returns the deregistration that another node has written in the name of e's connection; nil
// if there is none.
func earlierDeregistration(e *entry, all []*entry) *entry {
	for _, o := range all {
		if !e.http && o.publisher == e.publisher && o.deregisters(e) {
			return o
		}
	}
	return nil
}

// lastRemoval returns the tombstone that says how the client of e has ended after a move; e if there is none.
func lastRemoval(e *entry, all []*entry) *entry {
	last := e
	for _, o := range all {
		final := o.state.tombstone() && o.cause != consistency.CauseRegisteredElsewhere
		sameClient := o.follows(e) || o.expires(e)
		if final && sameClient && (last == e || o.newer(last)) {
			last = o
		}
	}
	return last
}

// seen returns what clients see at an address.
func seen(all []*entry) *naming.Instance {
	var best *entry
	for _, e := range all {
		if !e.listed {
			continue
		}
		if best == nil || e.comparePrecedence(best) < 0 {
			best = e
		}
	}
	if best == nil {
		return nil
	}
	return best.shown()
}

// review updates the visible instances of an address and notifies listeners. before is the instance that
// clients saw until now; changed is the entry with new content, if any.
func (c *Core) review(a address, before *naming.Instance, changed *entry) {
	all := c.at(a)
	show := all
	if len(all) > 1 {
		show = visible(all)
	} else if !all[0].state.showable() {
		show = nil
	}
	var after *naming.Instance
	if len(show) > 0 {
		after = show[0].shown()
	}
	quiet := sameInstance(before, after)
	change := func(e *entry, i *naming.Instance) {
		because := changed
		if after == nil {
			because = cmp.Or(earlierDeregistration(e, all), changed)
		}
		w := c.describe(e, i, because)
		if after == nil && w.Cause == consistency.CauseRegisteredElsewhere && w.Source == consistency.SourceLive {
			w = c.describe(lastRemoval(e, all), nil, nil) // the client is not elsewhere any more
		}
		if i == nil && quiet && after != nil && after.IsCopy() { // another link has the same copy
			w.Cause = consistency.CauseRegisteredElsewhere
		}
		w.Key, w.Quiet = consistency.Key{Service: a.service.key, Publisher: e.publisher, Instance: a.key}, quiet
		c.changes = append(c.changes, w)
	}
	for _, e := range all {
		if e.listed && !slices.Contains(show, e) {
			e.listed = false
			// The table has one key for all entries of a publisher. If another one is shown, it replaces e.
			if !slices.ContainsFunc(show, func(o *entry) bool { return o.publisher == e.publisher }) {
				change(e, nil)
			}
		}
	}
	for _, e := range show {
		if !e.listed || e == changed {
			e.listed = true
			change(e, e.shown())
		}
	}
	if len(all) > 1 {
		c.yield(slices.Clone(all))
	}
}

// sameInstance reports whether two instances are equal or both absent.
func sameInstance(a, b *naming.Instance) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Equal(b)
}

// describe returns the write that shows an entry as i, or hides it if i is nil. Version, cause and
// actor come from the logs, so that all nodes agree about them. An actor differs only where each
// node concludes by itself.
func (c *Core) describe(e *entry, i *naming.Instance, changed *entry) consistency.Write {
	var w consistency.Write
	fromBacklog := changed != nil && changed.seq <= changed.log.backlog
	if e.log.outdated || fromBacklog {
		w.Source = consistency.SourceCatchUp
	}
	if i == nil && changed != nil {
		if changed.publisher == e.publisher || changed.deregisters(e) {
			e = changed // the client has deregistered, perhaps at another node
		}
	}
	w.Instance, w.Version, w.Cause = i, e.version(), e.cause
	node := e.log.Node
	switch {
	case i == nil && !e.state.tombstone():
		w.Cause, node = consistency.CauseRegisteredElsewhere, c.own.Node
	case e.state == absent:
		w.Cause = consistency.CauseConnectionClosed
	case e.seq == 0 && e.cause == consistency.CauseNodeLost: // see lose
		node = c.own.Node
	}
	switch {
	case !w.Cause.Requested() && i == nil:
		w.Step, w.Actor = consistency.StepRemoved, node
	case !w.Cause.Requested():
		w.Step, w.Actor = consistency.StepMarked, node
	case i == nil:
		w.Actor = e.instance.ID
	}
	return w
}

// yield removes this node's entries of clients that are elsewhere.
func (c *Core) yield(all []*entry) {
	for _, e := range all {
		connected := e.state == live && !e.http // an open connection proves that the client is here
		if e.log != c.own || e.state.tombstone() || connected {
			continue
		}
		if elsewhere(e, all) || ended(e, all) {
			c.withdraw(e, consistency.CauseRegisteredElsewhere)
		}
	}
}

// elsewhere reports whether the client of an entry has registered at a living node since.
func elsewhere(e *entry, all []*entry) bool {
	return slices.ContainsFunc(all, func(o *entry) bool { return o.attached() && (o.follows(e) || o.isNewerCopy(e)) })
}

// isNewerCopy reports whether both entries are copies, and o is the later one. Of two copies that are lost at different
// nodes at once, only one may give way to the other.
func (o *entry) isNewerCopy(e *entry) bool {
	return o.instance.IsCopy() && e.instance.IsCopy() && !e.http && o.newer(e)
}
