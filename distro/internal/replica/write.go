package replica

import (
	"cmp"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// Publish makes the instances everything that a publisher has in a service, as its client
// said, or removes only those of p.Gone.
func (c *Core) Publish(now time.Time, p consistency.Publication) {
	c.begin(now)
	defer c.flush()
	old := p.Gone
	if len(old) == 0 {
		old = c.table.Published(p.Service, p.Publisher)
	}
	if len(old) == 0 && len(p.Instances) == 0 {
		return
	}
	s := c.service(p.Service)
	said := c.clock.next(now)
	if p.Cause == consistency.CauseRegisteredElsewhere {
		for _, i := range p.Gone {
			c.supersede(s.at(i.Key()), said)
		}
		return
	}
	last := make(map[naming.InstanceKey]int, len(p.Instances)) // of two with one key the later counts
	for n, i := range p.Instances {
		last[i.Key()] = n
	}
	write := func(i *naming.Instance, to state) {
		a := s.at(i.Key())
		e := c.enter(c.own, a, p.Publisher, i)
		e.http = p.Heartbeats
		c.write(e, a, i, said, to, p.Cause)
	}
	for _, i := range old {
		if _, kept := last[i.Key()]; !kept {
			tombstone := keyOnly(i)
			tombstone.ID = p.Actor // see entry.instance
			write(tombstone, removed)
			if i.IsCopy() {
				c.reinstate(s.at(i.Key()))
			}
		}
	}
	for n, i := range p.Instances {
		if last[i.Key()] == n {
			write(i, live)
		}
	}
}

// Heartbeat takes a heartbeat of an HTTP client. It cancels what Lose and MarkUnhealthy began, makes
// the instance healthy and returns it; nil if the client is not registered.
//
// It writes only if this node's log does not have the client's newest entry already. So the
// node that gets the heartbeats has the entry, and keeps the timer.
func (c *Core) Heartbeat(now time.Time, svc naming.ServiceKey, publisher string) *naming.Instance {
	c.begin(now)
	defer c.flush()
	published := c.table.Published(svc, publisher)
	if len(published) == 0 {
		return nil
	}
	i := published[0]
	if e := c.kept(svc, publisher, i); e != nil && i.Healthy {
		e.silence = heard
		e.epoch++
		return i
	}
	if !i.Healthy {
		i = i.With(healthy)
	}
	a := c.service(svc).at(i.Key())
	e := c.enter(c.own, a, publisher, i)
	e.http = true
	c.write(e, a, i, c.clock.next(now), live, consistency.CauseHeartbeat)
	return i
}

// OwnsTimer reports whether this node has the newest entry of an HTTP client, and so the timer of
// its heartbeats.
func (c *Core) OwnsTimer(svc naming.ServiceKey, publisher string) bool {
	published := c.table.Published(svc, publisher)
	return len(published) > 0 && c.kept(svc, publisher, published[0]) != nil
}

// kept returns this node's entry of a published instance if readers see it.
func (c *Core) kept(svc naming.ServiceKey, publisher string, i *naming.Instance) *entry {
	if e := c.find(c.own, c.service(svc).at(i.Key()), publisher); e != nil && e.listed {
		return e
	}
	return nil
}

// Lose says that a client is gone without a word: its connection closed, or its heartbeats
// expired. Its instances stay listed for some time, because it may come back elsewhere.
func (c *Core) Lose(now time.Time, svc naming.ServiceKey, publisher string, stay time.Duration, cause consistency.Cause) {
	c.begin(now)
	defer c.flush()
	for _, i := range c.table.Published(svc, publisher) {
		e := c.kept(svc, publisher, i)
		if e == nil || e.state != live || e.silence == expired {
			continue
		}
		c.wait(e, &wait{since: now.Add(stay), lost: now, cause: cause})
		if e.http {
			e.silence = expired
			continue
		}
		a := e.address()
		before := seen(c.at(a))
		e.state = lost
		c.review(a, before, nil)
	}
}

// MarkUnhealthy says that an HTTP client has sent no heartbeats for so long that its instance is to
// be marked unhealthy. When a peer joins, and after a pause of the process, the
// caller must restart the timers that lead to MarkUnhealthy and Lose, because heartbeats may have
// gone elsewhere.
func (c *Core) MarkUnhealthy(now time.Time, svc naming.ServiceKey, publisher string) {
	c.begin(now)
	defer c.flush()
	for _, i := range c.table.Published(svc, publisher) {
		if e := c.kept(svc, publisher, i); e != nil && e.silence == heard && i.Healthy {
			e.silence = silent
			c.wait(e, &wait{since: now, lost: now, mark: true, cause: consistency.CauseHeartbeatExpired})
		}
	}
}

// write is appendEntry for a change that also updates the claims of the entry.
func (c *Core) write(e *entry, a address, i *naming.Instance, said uint64, to state, cause consistency.Cause) {
	all := c.at(a)
	// The client has not registered again since it lost its node.
	unregistered := to != live && e.state == removed && !e.http
	switch {
	case to == live:
		e.claims = claim(e.publisher, i, all)
	case unregistered:
		e.claims = claimOrphans(e, all)
	case cause.Requested() && e.instance.IsCopy(): // the link may have returned before its former node counted as dead
		e.claims = cmp.Or(claim(e.publisher, e.instance, all), e.claims)
	}
	c.appendEntry(e, a, i, said, to, cause)
	if unregistered {
		c.noteTentative(e, a)
	}
}

// appendEntry puts new content of an entry at the end of this node's log.
func (c *Core) appendEntry(e *entry, a address, i *naming.Instance, said uint64, to state, cause consistency.Cause) {
	before := seen(c.at(a))
	c.own.length++
	c.own.put(e, a, c.own.length, to)
	e.instance, e.time, e.cause = i, said, cause
	e.silence = heard
	e.epoch++
	c.review(a, before, e)
	for _, p := range c.alive {
		c.cfg.Wake(p.name)
	}
}

// withdraw removes an entry of this node although its client did not ask for it. It keeps the
// time of the client's last statement: whatever the client said later, elsewhere, counts.
func (c *Core) withdraw(e *entry, cause consistency.Cause) {
	c.write(e, e.address(), keyOnly(e.instance), e.time, removed, cause)
}
