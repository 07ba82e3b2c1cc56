package replica

import "slices"

// maxTombstones is the most that a log keeps.
const maxTombstones = 1 << 18

// pruneTombstones drops tombstones: this node's by their age, and those of a replica that its origin
// has forgotten. The floor travels with each message, so all replicas forget the same ones.
func (c *Core) pruneTombstones() {
	for _, l := range c.ordered {
		for ; c.left > 0 && len(l.tombstones) > 0; c.left-- {
			if g := l.tombstones[0]; !g.outdated() {
				if g.seq > l.floor && c.keepsTombstone(l, g) {
					break
				}
				l.floor = max(l.floor, g.seq)
				c.erase(g.e)
			}
			clear(l.tombstones[:1]) // release the entry
			l.tombstones = l.tombstones[1:]
		}
	}
}

// keepsTombstone reports whether the oldest tombstone above the floor of a log must stay.
func (c *Core) keepsTombstone(l *log, g slot) bool {
	switch {
	case l != c.own: // only the origin raises the floor
		return true
	case l.removed > maxTombstones:
		return false
	case c.age(g.e.touched) < c.cfg.Memory:
		return true
	}
	lacksTombstone := func(p *peer) bool { return p.position < g.seq }
	return slices.ContainsFunc(c.alive, lacksTombstone) || slices.ContainsFunc(c.at(g.e.address()), (*entry).coveredInGrace)
}

// coveredInGrace reports whether an entry would be listed if nothing covered it.
func (e *entry) coveredInGrace() bool { return e.covered && e.log.ended == 0 }

// erase removes a tombstone from its log. The entry stays until its removal is in effect.
func (c *Core) erase(e *entry) {
	a := e.address()
	e.log.put(e, a, 0, e.state)
	if e.state == removed {
		c.drop(e, a)
		c.refresh(a)
	}
}
