package replica

import (
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// reach is what this node's probes have shown about an entry.
type reach uint8

const (
	unprobed    reach = iota
	learning          // NewTargets has returned it
	reached           // this node has connected to it
	unreachable       // an orphan to which it no longer can
)

// scanLimit is the number of entries of each log that one call of NewTargets visits.
const scanLimit = 100 * tickBudget

func (e *entry) target() consistency.ProbeTarget {
	return consistency.ProbeTarget{IP: e.instance.IP, Port: e.instance.Port, Ref: e}
}

func (e *entry) mayBeProbed() bool {
	return !e.state.tombstone() && e.log.ended == 0 && e.instance.SelfRegistered
}

func (e *entry) wasReached() bool { return e.mayBeProbed() && e.reach >= reached }

func (e *entry) marked() bool { return e.reach == unreachable || e.reported || e.instance.Unreachable }

// NewTargets returns each instance once that has appeared, and that this node has not reached yet.
func (c *Core) NewTargets() (targets []consistency.ProbeTarget) {
	for _, l := range c.ordered {
		for _, e := range l.first(l.scanned, scanLimit) {
			l.scanned = e.seq
			switch {
			case !e.mayBeProbed() || e.reach != unprobed:
			case slices.ContainsFunc(c.at(e.address()), (*entry).wasReached): // its client has moved
				e.reach = reached
			default:
				e.reach = learning
				targets = append(targets, e.target())
			}
		}
	}
	return targets
}

// NeedsProbe reports whether a result of NewTargets is still registered, and has not been reached.
func (c *Core) NeedsProbe(t consistency.ProbeTarget) bool {
	e := t.Ref.(*entry)
	return e.mayBeProbed() && e.reach == learning
}

// Unconfirmed returns the instances that this node has reached, and for which nobody vouches because a node is lost.
func (c *Core) Unconfirmed() (targets []consistency.ProbeTarget) {
	if !slices.ContainsFunc(c.ordered, c.isLost) {
		return nil
	}
	for _, l := range c.ordered {
		if l.alive && l != c.own || l.ended != 0 {
			continue
		}
		l.after(0, func(e *entry) bool {
			if c.unconfirmed(e) {
				targets = append(targets, e.target())
			}
			return true
		})
	}
	return targets
}

func (c *Core) unconfirmed(e *entry) bool {
	switch {
	case e.reported:
		return true
	case !e.wasReached():
		return false
	case e.http() && e.log != c.own: // the owner of an HTTP client decides for all nodes
		return false
	case e.marked():
		return true
	case !e.listed || !e.instance.Healthy:
		return false
	case e.http():
		return e.silence != heard
	}
	return c.isLost(e.log) && !c.reportedAlive(c.peerOf(e.log.Origin))
}

// Probed takes a verdict: a target has accepted a connection, or has failed to several times in a row.
func (c *Core) Probed(now time.Time, t consistency.ProbeTarget, reachable bool) {
	c.begin(now)
	defer c.flush()
	switch e := t.Ref.(*entry); {
	case reachable && !e.reported && c.NeedsProbe(t):
		e.reach = reached
	case !c.unconfirmed(e) || e.marked() != reachable: // nothing changes
	case reachable && e.http():
		c.write(e, e.address(), e.instance.With(healthy), e.Statement, live, consistency.CauseCheckPassed)
	case reachable:
		c.showReach(e, reached, consistency.CauseCheckPassed)
	case !c.mayRemove() || !c.cfg.Contact(): // this node may be the one that is partitioned
	case e.http():
		c.write(e, e.address(), e.instance.With(failsProbes), e.Statement, live, consistency.CauseHeartbeatExpired)
	default:
		c.showReach(e, unreachable, consistency.CauseNodeLost)
	}
}

// probes is the publisher of a node's results for the orphans of connections. They are tombstones, whose instance is
// Unreachable or not.
const probes = "probe"

// showReach marks an orphan, or ends its mark, and tells the peers.
func (c *Core) showReach(e *entry, to reach, cause consistency.Cause) {
	c.mark(e, cause, c.own.Node, func() { e.reach, e.reported = to, false })
	a, result := e.address(), keyOnly(e.instance)
	result.Unreachable = to == unreachable
	stamp := c.clock.next(c.now)
	s := lifecycle.Statement{Kind: lifecycle.Probe, Time: stamp, Heard: stamp}
	c.write(c.enter(c.own, a, probes, result), a, result, s, removed, consistency.CauseNone)
}

// followProbes lets the orphans of an address that this node has never reached follow the latest result of its peers.
// A node that has just started has no other way to tell a dead instance from one behind a firewall.
func (c *Core) followProbes(all []*entry) {
	var latest *entry
	for _, e := range all {
		if e.Kind == lifecycle.Probe && e.seq != 0 && (latest == nil || e.Time > latest.Time) {
			latest = e
		}
	}
	for _, e := range all {
		follows := e.listed && !e.http() && !e.log.alive && e.reach < reached
		failed := follows && latest != nil && latest.instance.Unreachable && latest.Time > e.Heard
		if failed == e.reported {
			continue
		}
		cause, actor := consistency.CauseCheckPassed, c.own.Node
		if failed {
			cause, actor = consistency.CauseNodeLost, latest.log.Node
		}
		c.mark(e, cause, actor, func() { e.reported = failed }) // this visits the other entries
		return
	}
}

// mark changes the health of an entry at this node alone.
func (c *Core) mark(e *entry, cause consistency.Cause, actor string, mutate func()) {
	first := len(c.changes)
	c.change(e, e.address(), mutate)
	for n := first; n < len(c.changes); n++ {
		if w := &c.changes[n]; w.Publisher == e.publisher && w.Instance != nil {
			w.Cause, w.Step, w.Actor, w.Source = cause, consistency.StepMarked, actor, consistency.SourceLive
		}
	}
}

func healthy(i *naming.Registration) {
	i.Healthy = true
	i.Unreachable = false
}

func failsProbes(i *naming.Registration) {
	i.Healthy = false
	i.Unreachable = true
}
