package replica

import (
	"slices"
	"time"

	"github.com/google/btree"

	"rollcall/consistency"
)

// Multiples of the grace period.
const (
	// silentGraces belong to a node that only does not answer, because its clients may be
	// alive behind a partition, and to HTTP clients, which may send their heartbeats there.
	silentGraces = 6
	// isolationGraces are how long a node without contact to a Raft leader removes nothing.
	isolationGraces = 20
)

const (
	// Tick is the time between two calls of Tick.
	Tick = 100 * time.Millisecond
	// pause is how late a tick has to be to count as a pause of the process.
	pause = 10 * Tick
	// statusInterval is the time between two messages, to different peers, if nothing changes.
	statusInterval = 5 * Tick
	// missed is the time in which a peer in a small cluster sends three statuses; see Core.missed.
	missed = 6 * statusInterval
)

// slice is how many entries a tick removes or reviews at most, so that no call waits long for it.
const slice = 100

// wait is an entry that is removed or marked unhealthy after a sync round, because its client is
// lost or silent. The client may be at another node, and this node may not know it yet.
type wait struct {
	since time.Time // the round must begin after it
	id    uint64
	lost  time.Time // when the client was lost
	e     *entry
	epoch uint16 // of the entry
	cause consistency.Cause
	mark  bool // mark the instance unhealthy instead of removing it
}

func (w *wait) before(o *wait) bool {
	return w.since.Before(o.since) || w.since.Equal(o.since) && w.id < o.id
}

func (c *Core) wait(e *entry, w *wait) {
	e.epoch++
	c.waited++
	w.e, w.epoch, w.id = e, e.epoch, c.waited
	if e.http {
		c.httpWaits.ReplaceOrInsert(w)
	} else {
		c.connWaits.ReplaceOrInsert(w)
	}
}

// remove handles the waits that are due.
func (c *Core) remove() {
	for _, waits := range [...]*btree.BTreeG[*wait]{c.connWaits, c.httpWaits} {
		// Without a majority nothing is known of HTTP clients: they may send their heartbeats there.
		for ; c.left > 0 && (c.calm() || waits == c.connWaits && !c.now.Before(c.calmAt)); c.left-- {
			w, ok := waits.Min()
			if !ok || c.now.Before(w.since) || w.epoch == w.e.epoch && !c.synced(w.since, w.lost, w.e.http && w.e.log == c.own) {
				break
			}
			if waits.DeleteMin(); w.epoch == w.e.epoch {
				c.conclude(w)
			}
		}
	}
}

// conclude acts on a client that no peer knows to be elsewhere.
func (c *Core) conclude(w *wait) {
	e, a := w.e, w.e.address()
	switch postponed := postpone(w.lost, c.overloadedAt.Add(returnTime)); {
	case e.log == c.own && c.now.Before(postponed):
		w.since = postponed
		c.wait(e, w)
	case w.mark:
		c.write(e, a, e.instance.With(unhealthy), e.time, live, w.cause)
	case !c.calm(): // without a majority nothing is removed
		if e.state == lost && c.now.Sub(w.lost) >= c.cfg.Grace {
			before := seen(c.at(a))
			e.state = absent
			c.review(a, before, e)
		}
		w.since = c.now.Add(c.cfg.Grace)
		c.wait(e, w)
	case e.log == c.own:
		c.withdraw(e, w.cause)
	default: // the removal of another log's entry takes effect here
		before := seen(c.at(a))
		e.state, e.instance = removed, keyOnly(e.instance)
		if c.review(a, before, nil); e.seq == 0 {
			c.drop(e, a)
		}
	}
}

// synced reports whether this node knows everything that any peer knew at a time. If not, it
// asks. It does not wait longer than the grace period.
func (c *Core) synced(since, lost time.Time, http bool) bool {
	limit := c.cfg.Grace
	if http {
		limit *= silentGraces
	}
	if c.now.Sub(since) >= limit && c.now.Sub(c.pausedAt) >= c.cfg.Grace {
		return true
	}
	done := true
	for _, p := range c.peers {
		switch {
		case p.alive || c.reported(p):
			if p.synced.Before(since) {
				c.want = later(c.want, since)
				done = false
			}
		case p.lostAt.After(lost): // the client may have been there, and is on its way again
			done = false
		}
	}
	// An HTTP client may send its heartbeats to a partitioned node.
	return done && !(http && slices.ContainsFunc(c.ordered, func(l *log) bool { return !l.alive && l.Node != c.own.Node }))
}

// reset forgets which HTTP clients of this node are gone or silent, because their heartbeats
// may have gone to a node that was not reachable. They get a full period from now on.
func (c *Core) reset() {
	c.httpWaits.Ascend(func(w *wait) bool {
		if e := w.e; e.log == c.own && e.epoch == w.epoch {
			e.epoch++
			e.silence = heard
		}
		return true
	})
}

// reported reports whether a node has lately said that it runs, or another one has.
func (c *Core) reported(p *peer) bool {
	return p != nil && !p.reportedAt.IsZero() && c.now.Sub(p.reportedAt) < c.missed()
}

// missed returns the time in which a peer sends three statuses.
func (c *Core) missed() time.Duration {
	return max(missed, 3*statusInterval*time.Duration(len(c.alive)))
}

// calm reports whether this node can know who is alive. It cannot after a pause, after a time
// without a Raft leader, or without contact to one: then it may be partitioned.
func (c *Core) calm() bool {
	without := c.now.Sub(c.contactAt)
	return !c.now.Before(c.calmAt) && (without < missed || without >= isolationGraces*c.cfg.Grace)
}

// contact notes whether this node has contact to a Raft leader.
func (c *Core) contact() {
	if !c.cfg.Contact() {
		return
	}
	if c.now.Sub(c.contactAt) >= missed {
		c.calmAt = c.now.Add(2 * missed)
		for _, l := range c.ordered {
			if l.restored { // a starting node admits no clients without a leader
				c.restartGrace(l)
			}
		}
	}
	c.contactAt = c.now
}

// dropReplicas drops the replicas of dead origins whose grace period is over, and outdated ones.
func (c *Core) dropReplicas() {
	for _, l := range slices.Clone(c.ordered) {
		if n := c.logs[l.Origin]; l.outdated && l.deadline.IsZero() && (n == nil || n.complete() && n.length > 0) {
			l.deadline, l.dropping = c.now, l.dropping || l.restored
		}
		if l.alive || l.deadline.IsZero() {
			continue
		}
		l.dropping = l.dropping || c.calm() && !c.now.Before(l.deadline) && !l.reviewing &&
			(l.outdated || !c.reported(c.run(l.Origin))) && c.synced(l.deadline, l.lostAt, false)
		if !l.dropping {
			continue
		}
		for _, e := range l.first(0, c.left) {
			c.lose(e)
			c.left--
		}
		if c.left == 0 {
			return
		}
		c.ordered = slices.DeleteFunc(c.ordered, func(o *log) bool { return o == l })
		if l.outdated {
			continue
		}
		delete(c.logs, l.Origin)
		if len(c.dropped) >= maxOrigins {
			clear(c.dropped)
		}
		c.dropped[l.Origin] = true
		if l.why > Silent {
			c.noteEnded(l.Origin)
		}
	}
}

// droppedByPeer ends the grace period of an origin that this node has not seen run. A log from an old journal goes
// at once, since its instances may have deregistered long ago.
func (c *Core) droppedByPeer(o Origin) {
	l := c.logs[o]
	if l == nil || !c.now.Before(l.deadline) {
		return
	}
	if l.restored || l.why == Unknown || l.Node == c.own.Node {
		l.deadline, l.dropping = c.now, l.dropping || l.restored
	}
}

// lose drops one entry of a dead origin.
func (c *Core) lose(e *entry) {
	a := e.address()
	before := seen(c.at(a))
	if before == nil && e.state == removed && !e.log.outdated {
		c.inheritTombstone(e, a)
	}
	e.log.put(e, a, 0, removed)
	e.cause = consistency.CauseNodeLost
	e.epoch++
	c.review(a, before, nil)
	c.drop(e, a)
}

// inheritTombstone copies a tombstone of a dead origin into this node's log if it still hides an orphan, whose grace
// period may be longer.
func (c *Core) inheritTombstone(e *entry, a address) {
	hides := func(o *entry) bool { return o.state < unseen && !o.log.alive && ended(o, []*entry{e}) }
	if e.http && !e.cause.Requested() || !slices.ContainsFunc(c.at(a), hides) {
		return
	}
	if own := c.enter(c.own, a, e.publisher, e.instance); own.time <= e.time {
		own.http, own.claims = e.http, e.claims
		c.write(own, a, e.instance, e.time, removed, e.cause)
	}
}

// examine brings views up to date with origins that died or came back, a part at a time.
func (c *Core) examine() {
	for _, l := range c.ordered {
		if !l.reviewing || !c.loaded { // the peers may have dropped what this node had on its disk
			continue
		}
		for _, e := range l.first(l.reviewed, c.left) {
			c.left--
			l.reviewed = e.seq
			if e.attached() && e.reach == unreachable {
				c.showReach(e, reached, consistency.CauseReturned)
			}
			a := e.address()
			c.review(a, seen(c.at(a)), nil)
			if !l.alive {
				c.adopt(e, a)
			}
		}
		if c.left == 0 {
			return
		}
		l.reviewing = false
	}
}

// adopt copies an HTTP client of a dead origin into this node's log, if requests of the
// client come here now. Its next heartbeat may be a long time away. When the grace period is
// over, the client is gone, or peers know better where it is.
func (c *Core) adopt(e *entry, a address) {
	if !e.http || !e.listed || !c.now.Before(e.log.deadline) || !c.cfg.Owns(e.publisher) {
		return
	}
	own := c.enter(c.own, a, e.publisher, e.instance)
	own.http = true
	c.write(own, a, e.instance, e.time, live, consistency.CauseNone)
	c.cfg.Adopt(e.service.key, e.publisher, e.instance)
}

// forget drops tombstones: this node's by their number, and those of a replica that its origin
// has forgotten. The floor travels with each message, so all replicas forget the same ones.
func (c *Core) forget() {
	for _, l := range c.ordered {
		for ; c.left > 0 && len(l.tombstones) > 0; c.left-- {
			if g := l.tombstones[0]; !g.outdated() {
				if g.seq > l.floor && (l != c.own || c.needed(g)) {
					break
				}
				l.floor = max(l.floor, g.seq)
				c.erase(g)
			}
			clear(l.tombstones[:1]) // release the entry
			l.tombstones = l.tombstones[1:]
		}
	}
}

// maxTombstones is the most that a log keeps.
const maxTombstones = 1 << 18

// needed reports whether this node keeps a tombstone: it is one of the newest, a client is waited
// for, a peer has not received it, or it still hides an orphan.
func (c *Core) needed(g slot) bool {
	n, all := len(c.own.tombstones), c.at(g.e.address())
	return n <= c.cfg.Tombstones+int(c.own.live/8) || n <= maxTombstones && //nolint:gosec // a number of entries
		(c.connWaits.Len()+c.httpWaits.Len() > 0 ||
			slices.ContainsFunc(c.alive, func(p *peer) bool { return p.position < g.seq }) ||
			slices.ContainsFunc(all, func(e *entry) bool { return e.state < unseen && ended(e, all) }))
}

// erase removes a tombstone from its log. The entry stays until its removal is in effect.
func (c *Core) erase(g slot) {
	a := g.e.address()
	g.e.log.put(g.e, a, 0, g.e.state)
	if g.e.state == removed {
		c.drop(g.e, a)
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
