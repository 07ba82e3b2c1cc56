package replica

import (
	"slices"
	"strconv"
	"time"

	"rollcall/naming"
)

// This file judges the guarantees about deregistrations; see package lifecycle.

// simEnd is an acknowledged deregistration.
type simEnd struct {
	client *simClient
	life   string
	at     time.Duration
	origin Origin
	length uint64 // of that log after the request
}

// life names what a client has between a registration and its deregistration.
func (c *simClient) life() string { return strconv.Itoa(c.id) + "." + strconv.Itoa(c.gen) }

// acknowledge notes that this node has answered a deregistration.
func (n *simNode) acknowledge(c *simClient, life string) {
	e := &simEnd{client: c, life: life, at: n.now, origin: n.core.own.Origin, length: n.core.own.length}
	n.log("%s acknowledges the end of %s at %s", n.name, life, c.ip)
	n.ends[life] = e
	n.know(e)
	for _, o := range n.nodes {
		if o != n {
			o.expected = append(o.expected, e)
		}
	}
}

// know notes that this node has received a deregistration.
func (n *simNode) know(e *simEnd) {
	if _, ok := n.known[e.life]; !ok {
		n.known[e.life] = n.now
		n.unsaved = append(n.unsaved, e.life)
	}
	if n.lives[e.client.svc][e.client.ip] != e.life {
		n.away[e.life] = true
	}
}

// learn notes the deregistrations that have arrived.
func (n *simNode) learn() {
	n.expected = slices.DeleteFunc(n.expected, func(e *simEnd) bool {
		l := n.core.logs[e.origin]
		arrived := l != nil && l.covers(e.length)
		if arrived {
			n.know(e)
		}
		return arrived
	})
}

// judgeLives takes a new list of a service. A life whose end a node has received must not enter its list again.
func (n *simNode) judgeLives(svc naming.ServiceKey, listed map[string]string) {
	before := n.lives[svc]
	n.lives[svc] = listed
	for ip, life := range before {
		if _, ok := n.known[life]; ok && listed[ip] != life {
			n.away[life] = true
		}
	}
	for ip, life := range listed {
		if n.away[life] && before[ip] != life && n.serving && n.guaranteed(n.ends[life]) {
			n.traceRow(n.ends[life].client)
			n.fail("%s lists %s at %s again after its deregistration", n.name, life, ip)
		}
	}
}

// guaranteed reports whether the nodes must honor a deregistration. They cannot tell a client that has answered on a
// connection which it had left from two processes.
func (s *sim) guaranteed(e *simEnd) bool {
	return !s.forgetful() && !s.clocksApart && !e.client.answersTwice
}

// compareClock notes whether this node begins to serve with another time than a serving peer, as it can if it has lost
// its disk and starts in a partition. Their stamps then have no order.
func (n *simNode) compareClock() {
	shared := func(n *simNode) time.Time { return n.time().Add(n.core.Ahead()) }
	for _, o := range n.nodes {
		if len(n.clients) > 0 && o.up && o.serving && shared(o).Sub(shared(n)).Abs() > time.Second {
			n.log("%s and %s have no shared clock", n.name, o.name)
			n.clocksApart = true
		}
	}
}

// forgetful reports whether the nodes of this seed keep hardly any tombstones, and are made to lose entries. Otherwise
// no log would ever be transferred again.
func (s *sim) forgetful() bool { return s.seed%8 == 0 }

// watchGhosts looks once a second for deregistered lives that are listed although there is no fault.
func (s *sim) watchGhosts() {
	const patience = 5 * time.Second
	s.at(time.Second, s.watchGhosts)
	if s.parted() {
		return
	}
	for _, n := range s.nodes {
		if !n.serves() || s.now-n.joined < patience {
			continue
		}
		for _, lives := range n.lives {
			for ip, life := range lives {
				knows := func(o *simNode) bool {
					at, ok := o.known[life]
					return ok && o.serves() && s.now-at > patience
				}
				if e := s.ends[life]; e != nil && s.guaranteed(e) && slices.ContainsFunc(s.nodes, knows) {
					n.traceRow(e.client)
					s.fail("%s still lists %s at %s, %v after its deregistration", n.name, life, ip, s.now-e.at)
				}
			}
		}
	}
}

// contest notes the first request on a connection of one process for the others at its address. Until their nodes have
// heard from them again, nothing shows that they are not earlier connections of that process.
func (s *sim) contest(by *simClient) {
	for _, c := range s.processes[by.ip] {
		if c != by && c.alive {
			c.contested = s.now
			s.awaitConfirmation(c, s.now)
		}
	}
}

// awaitConfirmation ends a contest as soon as all nodes must have the answer of the client.
func (s *sim) awaitConfirmation(c *simClient, contested time.Duration) {
	const margin = 2 * time.Second
	s.at(margin, func() {
		joining := func(n *simNode) bool { return n.up && s.now-n.joined < margin }
		calm := !s.parted() && !slices.ContainsFunc(s.nodes, joining)
		switch {
		case c.contested != contested || !c.alive:
		case calm && c.connected && c.home.working() && s.now-c.since > margin:
			c.contested = 0
		default:
			s.awaitConfirmation(c, contested)
		}
	})
}

// succeed starts another process at the address of a client. If that one is a running gRPC client, both run for a while.
func (s *sim) succeed(old *simClient) {
	c := s.newClient(old.http, old.svc, old.ip)
	s.log("%s is taken over by process %d", c.ip, c.id)
	if old.alive && !old.http {
		s.at(s.between(0, 40*time.Second), func() { s.exit(old) })
	}
}

// exit lets a process deregister and end.
func (s *sim) exit(c *simClient) {
	if !c.alive {
		return
	}
	if !c.connected || !c.home.working() || c.home.run != c.homeRun {
		s.at(time.Second, func() { s.exit(c) })
		return
	}
	if c.wanted {
		c.wanted = false
		c.publish()
	}
	c.alive = false
	c.home.dropConn(c.homeRun, c.svc, c.conn, false)
}
