package replica

import (
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// Heartbeat takes a heartbeat of an HTTP client. It cancels what Lose and MarkUnhealthy began, makes
// the instance healthy and returns it; nil if the client is not registered.
//
// It writes only if another node's entry could be taken for the newer one. So the node that gets the heartbeats has
// the listed entry, and keeps the timer.
func (c *Core) Heartbeat(now time.Time, svc naming.ServiceKey, publisher string) *naming.Registration {
	c.begin(now)
	defer c.flush()
	e, all := c.listedEntry(svc, publisher)
	if e == nil {
		return nil
	}
	i := e.instance
	switch {
	case !i.Healthy:
		i = i.With(healthy)
	case e.log == c.own && !e.Adopted && !c.challenged(e, all):
		e.silence, e.touched = heard, c.clock.next(now)
		e.epoch++
		return i
	}
	s := e.shownStatement()
	s.Heard, s.Adopted = c.clock.next(now), false
	c.takeOver(e, i, s, consistency.CauseHeartbeat)
	return i
}

// listedEntry returns the listed entry of an HTTP client and all entries of its address; nil if there is none.
func (c *Core) listedEntry(svc naming.ServiceKey, publisher string) (e *entry, all []*entry) {
	published := c.table.Published(svc, publisher)
	if len(published) == 0 {
		return nil, nil
	}
	all = c.at(c.addressOf(svc, published[0].Key()))
	return all[slices.IndexFunc(all, func(e *entry) bool { return e.listed && e.publisher == publisher })], all
}

func (c *Core) challenged(e *entry, all []*entry) bool {
	views := c.viewsOf(all)
	return lifecycle.Challenged(&views[slices.Index(all, e)], views)
}

// takeOver writes the registration of an HTTP client into this node's log.
func (c *Core) takeOver(from *entry, i *naming.Registration, s lifecycle.Statement, cause consistency.Cause) {
	a := from.address()
	own := c.enter(c.own, a, from.publisher, i)
	s.Ends, own.opened = max(s.Ends, own.Ends), s.Since
	views := c.viewsOf(c.at(a))
	s = s.WithLife(lifecycle.Inherit(s, own.opened, views), views)
	c.write(own, a, i, s, live, cause)
}

// OwnsTimer reports whether this node has the listed entry of an HTTP client, and so the timer of
// its heartbeats.
func (c *Core) OwnsTimer(svc naming.ServiceKey, publisher string) bool {
	e, _ := c.listedEntry(svc, publisher)
	return e != nil && e.log == c.own
}

// MarkUnhealthy says that an HTTP client has sent no heartbeats for so long that its instance is to
// be marked unhealthy. After a pause of the process, the caller must restart the timers that lead to MarkUnhealthy
// and Lose, because heartbeats may have gone elsewhere.
func (c *Core) MarkUnhealthy(now time.Time, svc naming.ServiceKey, publisher string) {
	c.begin(now)
	defer c.flush()
	if e, _ := c.listedEntry(svc, publisher); e != nil && e.log == c.own && e.silence == heard && e.instance.Healthy {
		e.silence = silent
		c.wait(e, &wait{since: now, lost: now, mark: true, cause: consistency.CauseHeartbeatExpired})
	}
}

// mustAdopt reports whether an entry is that of a dead origin's HTTP client whose requests come to this node now. When
// the grace period is over, the client is gone, or peers know better where it is.
func (c *Core) mustAdopt(e *entry, all []*entry) bool {
	orphan := e.http() && e.listed && e.state == live && c.isLost(e.log)
	return orphan && c.loaded && c.now.Before(e.log.deadline) && c.cfg.Owns(e.publisher, c.adopters(e, all))
}

// adopters returns which nodes should adopt an entry. Each adoption starts the timer of the client anew, so the entry
// must reach a node that stays, or it would never expire while nodes keep restarting.
func (c *Core) adopters(e *entry, all []*entry) func(node string) bool {
	lost := e.log.Origin
	isOlder := func(node string) bool {
		if node == c.own.Node {
			return c.own.Boot < lost.Boot
		}
		p := c.peers[node]
		return p != nil && p.boot < lost.Boot
	}
	hasOlder := isOlder(c.own.Node) || slices.ContainsFunc(c.alive, func(p *peer) bool { return isOlder(p.name) })
	// The original outranks its adoption, so it is listed again when the adopter is lost too.
	adoptedBefore := slices.ContainsFunc(all, func(o *entry) bool { return o.Adopted && o.Heard >= e.Heard })
	if adoptedBefore && hasOlder {
		return isOlder
	}
	return func(node string) bool { return node != lost.Node }
}

// adopt copies an entry into this node's log, because the next heartbeat of its client may be a long time away.
func (c *Core) adopt(e *entry) {
	s := e.Statement
	s.Adopted = true
	c.takeOver(e, e.instance, s, consistency.CauseNone)
	c.cfg.Adopt(e.service.key, e.publisher, e.instance)
}

// cancelHTTPWaits cancels the pending expiry of this node's HTTP clients, because their heartbeats
// may have gone to another node during a pause of this one.
func (c *Core) cancelHTTPWaits() {
	c.httpWaits.Ascend(func(w *wait) bool {
		if e := w.e; e.log == c.own && !w.canceled() {
			e.epoch++
			e.silence = heard
		}
		return true
	})
}
