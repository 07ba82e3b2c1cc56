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

// tickBudget is how many entries a tick removes or reviews at most, so that no call waits long for it.
const tickBudget = 100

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
	if w.since.Equal(o.since) {
		return w.id < o.id
	}
	return w.since.Before(o.since)
}

// canceled reports whether the entry has had a write, a heartbeat or another wait since. Those only raise the epoch
// of the entry; the wait stays in its queue until it is due.
func (w *wait) canceled() bool { return w.epoch != w.e.epoch }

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
		for ; c.left > 0 && c.mayConclude(waits); c.left-- {
			w, ok := waits.Min()
			if !ok || c.now.Before(w.since) {
				break
			}
			ownHTTPClient := w.e.http && w.e.log == c.own
			if !w.canceled() && !c.requestSync(w.since, w.lost, ownHTTPClient) {
				break
			}
			waits.DeleteMin()
			if !w.canceled() {
				c.conclude(w)
			}
		}
	}
}

// mayConclude reports whether the waits of a queue are handled now. Without a majority, those of connections still
// are, so that their instances show as unhealthy. HTTP clients may be sending their heartbeats to the majority.
func (c *Core) mayConclude(waits *btree.BTreeG[*wait]) bool {
	if waits == c.connWaits {
		return !c.removalsSuspended()
	}
	return c.mayRemove()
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
	case !c.mayRemove(): // without a majority nothing is removed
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
		c.review(a, before, nil)
		if e.seq == 0 {
			c.drop(e, a)
		}
	}
}

// requestSync makes the tick start a sync round, unless this node knows everything that any peer knew at since.
// It returns true once that is so, or after the grace period; see silentGraces for HTTP clients. It does not block.
func (c *Core) requestSync(since, lost time.Time, http bool) bool {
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
		case p.alive || c.reportedAlive(p):
			if p.synced.Before(since) {
				c.want = later(c.want, since)
				done = false
			}
		case !http && p.lostAt.After(lost): // the client may have been there, and is on its way again
			done = false
		}
	}
	if done && http {
		return !slices.ContainsFunc(c.ordered, c.mayHideHeartbeats)
	}
	return done
}

// mayHideHeartbeats reports whether HTTP clients may have sent their recent heartbeats to a lost origin, because it is
// partitioned or has only just stopped.
func (c *Core) mayHideHeartbeats(l *log) bool {
	if l.alive || l.Node == c.own.Node {
		return false
	}
	return l.restored || !l.vacated
}

// noteVacated marks the stopped origins that all living HTTP clients have left. These clients do not need StoppedGrace,
// which suits the slowest gRPC client.
func (c *Core) noteVacated() {
	for _, l := range c.ordered {
		if !l.vacated && l.why > Silent && c.now.Sub(l.provenAt) >= c.cfg.Grace {
			l.vacated, l.reviewing, l.reviewed = true, true, 0
		}
	}
}

// cancelHTTPWaits cancels the pending expiry of this node's HTTP clients, because their heartbeats
// may have gone to a node that was not reachable. They get a full period from now on.
func (c *Core) cancelHTTPWaits() {
	c.httpWaits.Ascend(func(w *wait) bool {
		if e := w.e; e.log == c.own && !w.canceled() {
			e.epoch++
			e.silence = heard
		}
		return true
	})
}

// reportedAlive reports whether a node has lately said that it runs, or another one has.
func (c *Core) reportedAlive(p *peer) bool {
	return p != nil && !p.reportedAt.IsZero() && c.now.Sub(p.reportedAt) < c.missed()
}

// missed returns the time in which a peer sends three statuses.
func (c *Core) missed() time.Duration {
	return max(missed, 3*statusInterval*time.Duration(len(c.alive)))
}

// mayRemove reports whether this node may remove instances that no client has deregistered. Without contact to a
// Raft leader it may be partitioned, and cannot know who is alive. That safeguard ends after isolationGraces, or a
// cluster that has lost its quorum would list dead instances for ever.
func (c *Core) mayRemove() bool {
	withoutLeader := c.now.Sub(c.contactAt)
	mayBePartitioned := withoutLeader >= missed && withoutLeader < isolationGraces*c.cfg.Grace
	return !c.removalsSuspended() && !mayBePartitioned
}

// removalsSuspended reports whether a pause of the process, or a time without a Raft leader, has only just ended.
func (c *Core) removalsSuspended() bool {
	return c.now.Before(c.resumeAt)
}

// noteContact notes whether this node has contact to a Raft leader.
func (c *Core) noteContact() {
	if !c.cfg.Contact() {
		return
	}
	if c.now.Sub(c.contactAt) >= missed {
		c.resumeAt = c.now.Add(2 * missed)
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
		if l.outdated && l.deadline.IsZero() && !c.awaitsReplacement(l) {
			l.deadline, l.dropping = c.now, l.dropping || l.restored
		}
		if l.alive || l.deadline.IsZero() {
			continue
		}
		if !l.dropping && c.dueForDrop(l) {
			l.dropping = c.requestSync(l.deadline, l.lostAt, false)
		}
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

// awaitsReplacement reports whether the successor of an outdated replica is still being transferred.
func (c *Core) awaitsReplacement(l *log) bool {
	next := c.logs[l.Origin]
	if next == nil {
		return false
	}
	return !next.complete() || next.length == 0
}

// dueForDrop reports whether only a sync round is missing before a dead or outdated replica is dropped.
func (c *Core) dueForDrop(l *log) bool {
	if !c.mayRemove() || c.now.Before(l.deadline) || l.reviewing {
		return false
	}
	return l.outdated || !c.reportedAlive(c.peerOf(l.Origin))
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
	hides := func(o *entry) bool { return o.state.showable() && !o.log.alive && ended(o, []*entry{e}) }
	unrequestedHTTPRemoval := e.http && !e.cause.Requested() // no statement of the client; see ended
	if unrequestedHTTPRemoval || !slices.ContainsFunc(c.at(a), hides) {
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

// pruneTombstones drops tombstones: this node's by their number, and those of a replica that its origin
// has forgotten. The floor travels with each message, so all replicas forget the same ones.
func (c *Core) pruneTombstones() {
	for _, l := range c.ordered {
		for ; c.left > 0 && len(l.tombstones) > 0; c.left-- {
			if g := l.tombstones[0]; !g.outdated() {
				if g.seq > l.floor && c.keepsTombstone(l, g) {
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

// keepsTombstone reports whether the oldest tombstone above the floor of a log must stay.
func (c *Core) keepsTombstone(l *log, g slot) bool {
	if l != c.own { // only the origin raises the floor
		return true
	}
	n, all := len(c.own.tombstones), c.at(g.e.address())
	if n <= c.cfg.Tombstones+int(c.own.live/8) { //nolint:gosec // a number of entries
		return true
	}
	if n > maxTombstones {
		return false
	}
	awaitsClients := c.connWaits.Len()+c.httpWaits.Len() > 0
	lacksTombstone := func(p *peer) bool { return p.position < g.seq }
	hiddenOrphan := func(e *entry) bool { return e.state.showable() && ended(e, all) }
	return awaitsClients || slices.ContainsFunc(c.alive, lacksTombstone) || slices.ContainsFunc(all, hiddenOrphan)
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
