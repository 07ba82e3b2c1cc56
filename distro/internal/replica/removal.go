package replica

import (
	"slices"
	"time"

	"github.com/google/btree"

	"rollcall/consistency"
)

// Multiples of the grace period.
const (
	// SilentGraces belong to a node that only does not answer, because its clients may be
	// alive behind a partition, and to HTTP clients, which may send their heartbeats there.
	SilentGraces = 6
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
	if e.http() {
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
			if !w.canceled() && !c.isConfirmed(w) {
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
	switch {
	case e.log == c.own && c.now.Before(c.awaitedUntil(w)):
		w.since = c.awaitedUntil(w)
		c.wait(e, w)
	case w.mark:
		c.write(e, a, e.instance.With(unhealthy), e.Statement, live, w.cause)
	case !c.mayRemove(): // without a majority nothing is removed
		if e.state == lost && c.now.Sub(w.lost) >= c.cfg.Grace {
			c.change(e, a, func() { e.state = absent })
		}
		w.since = c.now.Add(c.cfg.Grace)
		c.wait(e, w)
	case e.log == c.own:
		c.withdraw(e, w.cause)
	default: // the removal of another log's entry takes effect here
		before := rowOf(c.at(a))
		e.state, e.instance = removed, keyOnly(e.instance)
		c.review(a, before, nil)
		if e.seq == 0 {
			c.drop(e, a)
		}
	}
}

// isConfirmed reports whether no peer can still say that the client of a wait is elsewhere. It requests a sync round.
func (c *Core) isConfirmed(w *wait) bool {
	if !w.e.http() || w.e.log != c.own {
		return c.requestSync(w.since, w.lost)
	}
	longest := SilentGraces * c.cfg.Grace
	// After a postponement, the round gets one more grace period at most.
	if c.hasWaitedUntil(consistency.Postpone(w.lost, w.since.Add(longest), longest+c.cfg.Grace)) {
		return true
	}
	hides := func(l *log) bool { return c.mayHideHeartbeats(l, w) }
	return c.syncedWithLiving(w.since) && !slices.ContainsFunc(c.ordered, hides)
}

// requestSync makes the tick start a sync round, unless this node knows everything that any peer knew at since.
// It returns true once that is so, or after the grace period. It does not block.
func (c *Core) requestSync(since, lost time.Time) bool {
	if c.hasWaitedUntil(since.Add(c.cfg.Grace)) {
		return true
	}
	done := c.syncedWithLiving(since)
	for _, p := range c.peers {
		dead := !p.alive && !c.reportedAlive(p)
		if dead && p.lostAt.After(lost) { // the client may have been there, and is on its way again
			return false
		}
	}
	return done
}

// hasWaitedUntil reports whether the wait for a sync round is over. A pause of the process is no time of waiting.
func (c *Core) hasWaitedUntil(end time.Time) bool {
	return !c.now.Before(end) && !c.isSuspendedUntil(c.pausedAt.Add(c.cfg.Grace))
}

// syncedWithLiving reports whether this node knows what each living peer knew at a time. If not, it requests a round.
func (c *Core) syncedWithLiving(since time.Time) bool {
	for _, p := range c.peers {
		living := p.alive || c.reportedAlive(p)
		if living && p.synced.Before(since) {
			c.want = later(c.want, since)
			return false
		}
	}
	return true
}

// reportedAlive reports whether a node has lately said that it runs, or another one has.
func (c *Core) reportedAlive(p *peer) bool {
	return p != nil && !p.reportedAt.IsZero() && c.now.Sub(p.reportedAt) < c.missed()
}

// missed returns the time in which a peer sends three statuses.
func (c *Core) missed() time.Duration {
	return max(missed, 3*statusInterval*time.Duration(len(c.alive)))
}

// mayRemove reports whether this node may remove instances that no client has deregistered.
func (c *Core) mayRemove() bool { return !c.isSuspendedUntil(c.unsureUntil()) }

// unsureUntil returns until when this node cannot know who is alive. Without contact to a Raft leader it may be
// partitioned. That safeguard ends after isolationGraces, or a cluster that has lost its quorum would list dead
// instances for ever.
func (c *Core) unsureUntil() time.Time {
	if !c.mayBePartitioned() {
		return c.resumeAt
	}
	return later(c.resumeAt, c.contactAt.Add(isolationGraces*c.cfg.Grace))
}

// mayBePartitioned reports whether this node has lacked contact to a Raft leader for long enough to distrust its
// membership list.
func (c *Core) mayBePartitioned() bool { return c.lostPeerAlone || c.now.Sub(c.contactAt) >= missed }

// noteLostPeer records the death of a peer. If this node has no leader either, the fault may be its own. The peer then
// stays dead here for some seconds after the partition, while it takes this node's clients.
func (c *Core) noteLostPeer(why Death) {
	if hasNoLeader := c.contactAt.Before(c.ticked); hasNoLeader && why <= Silent {
		c.lostPeerAlone = true
	}
}

// isSuspendedUntil reports whether removals still wait for a time. A quorum that comes and goes, or one pause after
// another, suspends them for no longer than one lasting isolation.
func (c *Core) isSuspendedUntil(until time.Time) bool {
	return c.now.Before(consistency.Postpone(c.sureAt, until, isolationGraces*c.cfg.Grace+2*missed))
}

// removalsSuspended reports whether a pause of the process, or a time without a Raft leader, has only just ended.
func (c *Core) removalsSuspended() bool {
	return c.isSuspendedUntil(c.resumeAt)
}

// noteContact notes whether this node has contact to a Raft leader.
func (c *Core) noteContact() {
	if !c.cfg.Contact() {
		return
	}
	if c.mayBePartitioned() {
		c.lostPeerAlone = false
		c.resumeAt = c.now.Add(2 * missed)
		for _, l := range c.ordered {
			if l.restored { // a starting node admits no clients without a leader
				c.restartGrace(l)
			}
		}
	}
	c.contactAt = c.now
	c.serving = c.serving || c.loaded
	if c.serving && c.synced { // no peer had a running clock, and this one dates the lists of clients from now on
		c.clock.guessed = false
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
