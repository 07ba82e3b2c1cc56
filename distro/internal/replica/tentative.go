package replica

// noteTentative records a deregistration that this node has just written in the name of an attached connection of
// another node. That connection may belong to another client. Copies are exempt, because a link knows its connections.
func (c *Core) noteTentative(tombstone *entry, a address) {
	for _, e := range c.at(a) {
		if e.attached() && e.publisher == tombstone.publisher && !e.instance.IsCopy() {
			e.log.tentative = append(e.log.tentative, slot{tombstone.seq, tombstone})
		}
	}
}

// resolveTentative retracts the tentative deregistrations that an origin has received without removing their instances.
// Those connections are open, and must keep their grace period. The replica must be up to date with the message.
func (c *Core) resolveTentative(l *log, m *Message) {
	for m.to == c.own.Boot && len(l.tentative) > 0 && l.tentative[0].seq <= m.position {
		t := l.tentative[0]
		l.tentative = l.tentative[1:]
		if t.outdated() {
			continue
		}
		a := t.e.address()
		if e := c.find(l, a, t.e.publisher); e != nil && e.state == live {
			c.retract(t.e, a)
		}
	}
}

// retract takes back a deregistration that this node has written in the name of another node's connection.
func (c *Core) retract(tombstone *entry, a address) {
	tombstone.claims = nil
	c.appendEntry(tombstone, a, tombstone.instance, tombstone.time, removed, tombstone.cause)
}
