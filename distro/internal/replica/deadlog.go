package replica

import (
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// The log of a dead origin is listed for its grace period. Then it ends: it is no longer listed, but still covers the
// entries that turn up late, from a partition or from a file. [Config.Memory] later it is dropped.

// longAgo stands for the end of a log that has been dropped.
const longAgo naming.Stamp = 1

// setEnded ends the grace period of a log, or with 0 takes that back.
func (l *log) setEnded(at naming.Stamp) {
	l.ended, l.hearsay = at, false
	l.reviewAll()
}

// reviewAll has examine visit all entries of a log.
func (l *log) reviewAll() { l.reviewing, l.reviewed = true, 0 }

// isLost reports whether a log is in the grace period of its dead origin.
func (c *Core) isLost(l *log) bool { return !l.alive && !l.outdated && l.ended == 0 }

// expireLogs ends and drops the replicas of dead origins, and drops outdated ones.
func (c *Core) expireLogs() {
	for _, l := range slices.Clone(c.ordered) {
		switch {
		case l.alive || l.dropping:
		case l.outdated:
			l.dropping = c.replaced(l)
		case l.ended == 0:
			if c.graceIsOver(l) && !c.reportedAlive(c.peerOf(l.Origin)) && c.requestSync(l.deadline, l.lostAt) {
				l.setEnded(c.clock.read(c.now))
			}
		case l.hearsay:
			if c.requestSync(l.deadline, l.lostAt) {
				l.setEnded(l.ended)
			}
		default:
			l.dropping = !l.reviewing && c.age(l.ended) >= c.cfg.Memory
		}
		if l.dropping && !l.alive {
			c.dropLog(l)
		}
	}
}

// graceIsOver reports whether only a sync round is missing before the entries of a log leave the lists.
func (c *Core) graceIsOver(l *log) bool {
	return c.mayRemove() && !c.now.Before(l.deadline) && !l.reviewing
}

// replaced reports whether an outdated replica can be dropped, because its successor is complete.
func (c *Core) replaced(l *log) bool {
	if l.deadline.IsZero() {
		if next := c.logs[l.Origin]; next != nil && (!next.complete() || next.length == 0) {
			return false
		}
		l.deadline = c.now
	}
	return c.unverified(l) || (c.graceIsOver(l) && c.requestSync(l.deadline, l.lostAt))
}

// unverified reports whether a log comes from the journal, and neither a peer nor a client has seen it here yet. What a
// peer says against its entries then applies without a sync round, since they may have ended long ago.
func (c *Core) unverified(l *log) bool { return l.restored && !c.synced && !c.serving }

// dropLog drops as many entries of a log as the tick may still handle, and then the log.
func (c *Core) dropLog(l *log) {
	for _, e := range l.first(0, c.left) {
		c.lose(e)
		c.left--
	}
	if c.left == 0 {
		return
	}
	c.ordered = slices.DeleteFunc(c.ordered, func(o *log) bool { return o == l })
	if l.outdated {
		return
	}
	delete(c.logs, l.Origin)
	if len(c.dropped) >= maxOrigins {
		clear(c.dropped)
	}
	c.dropped[l.Origin] = true
}

// lose drops one entry of a replica.
func (c *Core) lose(e *entry) {
	a := e.address()
	before := rowOf(c.at(a))
	e.log.put(e, a, 0, removed)
	e.cause = consistency.CauseNodeLost
	e.epoch++
	c.review(a, before, nil)
	c.drop(e, a)
}

// endedAtPeer ends the grace period of an origin that this node has not seen run, as a peer has.
func (c *Core) endedAtPeer(l *log, at naming.Stamp) {
	switch {
	case l.alive || l.watched || l.ended != 0 || c.reportedAlive(c.peerOf(l.Origin)):
	case l.length == 0 || !c.loaded || c.unverified(l): // no client relies on its entries
		l.setEnded(at)
		l.hearsay, l.deadline = c.loaded, c.now
	case c.now.Before(l.deadline):
		l.deadline = c.now
	}
}

// revive lists an ended log again whose origin runs after all. It waits until the replica has a length that the origin
// has reached since, because most of what the log had at its end may be gone.
func (c *Core) revive(l *log, length uint64) {
	provenDead := !l.alive && l.why > Silent
	if l.ended == 0 || l.dropping || provenDead || !l.covers(length) {
		return
	}
	l.setEnded(0)
	if !l.alive {
		l.deadline = c.now.Add(SilentGraces * c.cfg.Grace)
	}
}

// examine brings addresses up to date with origins that died, ended or came back, a part at a time.
func (c *Core) examine() {
	for _, l := range c.ordered {
		if !l.reviewing || !c.loaded && l.ended == 0 { // the peers may have ended what this node had on its disk
			continue
		}
		for _, e := range l.first(l.reviewed, c.left) {
			c.left--
			l.reviewed = e.seq
			if e.attached() && e.reach == unreachable {
				c.showReach(e, reached, consistency.CauseReturned)
			}
			c.refresh(e.address())
			c.compact(e)
		}
		if c.left == 0 {
			return
		}
		l.reviewing = false
	}
}

// compact drops a registration from the ended log of a stopped process if its client has registered elsewhere. So a
// rolling restart does not double the memory of a node.
func (c *Core) compact(e *entry) {
	if l := e.log; l.ended == 0 || l.hearsay || l.why <= Silent || e.state != live {
		return
	}
	view := e.view()
	if lifecycle.Redundant(&view, c.viewsOf(c.at(e.address()))) {
		c.lose(e)
	}
}

// stoppedGrace returns the grace period of an origin whose process is known to have ended.
func (c *Core) stoppedGrace() time.Duration {
	if c.cfg.StoppedGrace > 0 {
		return c.cfg.StoppedGrace
	}
	return c.cfg.Grace
}
