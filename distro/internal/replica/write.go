package replica

import (
	"cmp"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// Publish makes the instances everything that a publisher has in a service, as its client
// said, or removes only those of p.Gone.
func (c *Core) Publish(now time.Time, p consistency.Publication) {
	c.begin(now)
	defer c.flush()
	old := p.Gone
	if len(old) == 0 {
		old = c.Registered(p.Service, p.Publisher)
	}
	if len(old) == 0 && len(p.Instances) == 0 {
		return
	}
	if p.Stamp == 0 {
		p.Stamp = c.clock.next(now)
	}
	c.clock.observe(now, p.Stamp)
	p.Opened = cmp.Or(p.Opened, p.Stamp)
	if p.Cause == consistency.CauseRegisteredElsewhere {
		for _, i := range p.Gone {
			c.noteArrival(&p, i)
		}
		return
	}
	last := make(map[naming.InstanceKey]int, len(p.Instances)) // of two with one key the later counts
	for n, i := range p.Instances {
		last[i.Key()] = n
	}
	s := c.service(p.Service)
	for _, i := range old {
		if _, kept := last[i.Key()]; !kept {
			c.deregister(&p, s.at(i.Key()), i)
		}
	}
	for n, i := range p.Instances {
		if last[i.Key()] == n {
			c.register(&p, s.at(i.Key()), i)
		}
	}
	c.dropDoubts(p.Publisher)
}

func requestOf(p *consistency.Publication, i *naming.Registration, previous *entry) lifecycle.Request {
	return lifecycle.Request{
		Kind: kindOf(p.Heartbeats, i), Time: p.Stamp, Opened: p.Opened,
		Previous: previous.Statement, Registered: !previous.state.tombstone(),
	}
}

func kindOf(http bool, i *naming.Registration) lifecycle.Kind {
	switch {
	case http:
		return lifecycle.Heartbeat
	case i.IsCopy():
		return lifecycle.Copy
	}
	return lifecycle.Connection
}

func (c *Core) register(p *consistency.Publication, a address, i *naming.Registration) {
	e := c.enter(c.own, a, p.Publisher, i)
	r := requestOf(p, i, e)
	if r.Late() {
		return
	}
	s := r.Register(c.viewsOf(c.at(a)))
	if hasNewStart(i, c.at(a)) {
		s.Life.Born = s.Time
	}
	s = s.WithCheck(i.Starting, c.viewsOf(c.at(a)))
	if i.Starting { // from here on the statement has the state
		i = i.With(func(c *naming.Registration) { c.Starting = false })
	}
	e.opened = p.Opened
	c.write(e, a, i, s, live, p.Cause)
}

// hasNewStart reports whether the start marker of a registration differs from those of all that are listed.
func hasNewStart(i *naming.Registration, all []*entry) (differs bool) {
	start := i.Metadata.Get(naming.MetaStart)
	if start == "" {
		return false
	}
	for _, e := range all {
		if e.listed && e.instance.Metadata.Get(naming.MetaStart) == start {
			return false
		}
		differs = differs || e.listed
	}
	return differs
}

// deregister writes a tombstone, whether or not this node knows the instance.
func (c *Core) deregister(p *consistency.Publication, a address, i *naming.Registration) {
	e := c.enter(c.own, a, p.Publisher, i)
	all, previous := c.at(a), e
	// A link withdraws copies in the name of its previous connection, which may have been at another node.
	if n := slices.IndexFunc(all, func(o *entry) bool { return o.listed && o.publisher == p.Publisher }); n >= 0 && !p.Heartbeats {
		previous = all[n]
	}
	r := requestOf(p, i, previous)
	if r.Late() {
		return
	}
	statement := r.Withdraw
	// SDKs deregister a part of a batch by registering the rest.
	if p.Cause == consistency.CauseClient || p.Cause == consistency.CauseOperator || len(p.Instances) > 0 {
		statement = r.Deregister
	}
	tombstone := keyOnly(i)
	tombstone.ID = p.Actor // see entry.instance
	views := c.viewsOf(all)
	// A withdrawal keeps the life, and so it must keep the state of its check.
	c.write(e, a, tombstone, statement(views).WithCheck(previous.Checked, views), removed, p.Cause)
}

// arrivals is the publisher of the statements of noteArrival.
const arrivals = "link arrival"

// noteArrival says that the client of an address has registered in another registry. Like a registration at another
// node, that covers its lost connections here. It has no effect without an attached copy, so that it never shortens
// a list.
func (c *Core) noteArrival(p *consistency.Publication, i *naming.Registration) {
	a := c.addressOf(p.Service, i.Key())
	if !slices.ContainsFunc(c.at(a), func(e *entry) bool { return e.attached() && e.Kind == lifecycle.Copy }) {
		return
	}
	e := c.enter(c.own, a, arrivals, i)
	r := lifecycle.Request{Kind: lifecycle.Connection, Time: p.Stamp, Opened: p.Stamp, Previous: e.Statement}
	c.write(e, a, keyOnly(i), r.Register(c.viewsOf(c.at(a))), removed, consistency.CauseClient)
}

// Lose says that a client is gone without a word: its connection closed, or its heartbeats
// expired. Its instances stay listed for some time, because it may come back elsewhere.
func (c *Core) Lose(now time.Time, svc naming.ServiceKey, publisher string, loss consistency.Loss) {
	c.begin(now)
	defer c.flush()
	stamp := c.clock.read(now)
	var returnBy naming.Stamp
	if loss.ReturnWithin > 0 {
		returnBy = stamp.Add(loss.ReturnWithin)
	}
	for _, i := range c.Registered(svc, publisher) {
		a := c.addressOf(svc, i.Key())
		e := c.find(c.own, a, publisher)
		if e == nil || e.state != live || e.silence == expired {
			continue
		}
		c.wait(e, &wait{since: now.Add(loss.Stay), lost: now, cause: loss.Cause})
		if e.http() {
			e.silence = expired
			continue
		}
		e.state, e.Statement = lost, e.Disconnected(stamp, returnBy)
		c.refresh(a)
	}
	c.dropDoubts(publisher)
}

// Life returns the life that a client would continue if it reconnected and registered an address now.
func (c *Core) Life(now time.Time, svc naming.ServiceKey, k naming.InstanceKey) naming.Life {
	s := lifecycle.Statement{Kind: lifecycle.Connection, Since: c.clock.read(now) + 1}
	return lifecycle.Inherit(s, 0, c.viewsOf(c.at(c.addressOf(svc, k))))
}

// write gives an entry of this node new content, and brings its address up to date.
func (c *Core) write(
	e *entry, a address, i *naming.Registration, s lifecycle.Statement, to state, cause consistency.Cause,
) {
	c.change(e, a, func() { c.appendEntry(e, a, i, s, to, cause) })
}

// withdraw removes an entry of this node although its client did not ask for it.
func (c *Core) withdraw(e *entry, cause consistency.Cause) {
	c.change(e, e.address(), func() { c.appendRemoval(e, cause) })
}

func (c *Core) appendRemoval(e *entry, cause consistency.Cause) {
	c.appendEntry(e, e.address(), keyOnly(e.instance), e.Statement, removed, cause)
}

// appendEntry puts new content of an entry at the end of this node's log, and cancels the waits for it.
func (c *Core) appendEntry(
	e *entry, a address, i *naming.Registration, s lifecycle.Statement, to state, cause consistency.Cause,
) {
	switch {
	case to == removed:
		e.touched = c.clock.read(c.now)
	case e.state == removed:
		e.touched = s.Heard
	default:
		e.touched = max(e.touched, s.Heard)
	}
	e.instance, e.Statement, e.cause, e.silence = i, s, cause, heard
	e.epoch++
	c.appendSlot(e, a, to)
}

// restate publishes the changed statement of a registration. The waits for it go on.
func (c *Core) restate(e *entry) { c.appendSlot(e, e.address(), live) }

func (c *Core) appendSlot(e *entry, a address, to state) {
	c.own.length++
	c.own.put(e, a, c.own.length, to)
	e.dirty = true
	if e.awaitsProbe() {
		c.cfg.Starts(e.service.key, a.key)
	}
	for _, p := range c.alive {
		c.cfg.Wake(p.name)
	}
}
