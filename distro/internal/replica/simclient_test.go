package replica

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// simClient is one application.
type simClient struct {
	id           int
	svc          naming.ServiceKey
	ip           string
	http         bool
	interval     time.Duration // between heartbeats
	checked      bool          // its service has a check
	alive        bool
	wanted       bool // it wants to be registered
	gen          int  // raised with each registration after a deregistration
	content      int
	home         *simNode // of a connection
	last         *simNode // the home before
	lastRun      int
	apart        bool // over HTTP: what it said last it said while nodes were apart
	said         time.Duration
	homeRun      int
	conn         string
	moves        int
	since        time.Duration // it is with its home
	connected    bool
	reconnected  bool          // it has had a connection before
	registered   bool          // on this connection
	answersTwice bool          // it has answered on a connection that it had left
	contested    time.Duration // see contest; 0: all nodes know it from the other processes at its address
}

// simInstance is what a client publishes.
func (c *simClient) instance() *naming.Registration {
	i := naming.NewRegistration(c.ip, 80)
	i.Metadata = naming.MetadataOf(map[string]string{
		"gen": strconv.Itoa(c.gen), "content": strconv.Itoa(c.content), "life": c.life(),
	})
	i.SelfRegistered = true
	i.Starting = c.checked
	return &i
}

// addClient adds an application that wants to be registered.
func (s *sim) addClient(http bool) {
	n := len(s.clients)
	s.newClient(http, serviceKey("s"+strconv.Itoa(n%4)), fmt.Sprintf("10.0.%d.%d", n>>8, n&0xff))
}

func (s *sim) newClient(http bool, svc naming.ServiceKey, ip string) *simClient {
	n := len(s.clients)
	c := &simClient{
		id: n, svc: svc, ip: ip,
		http: http, alive: true, wanted: true, gen: 1, interval: 5 * time.Second, checked: s.checked(),
	}
	if n%9 == 5 {
		c.interval = time.Minute
	}
	s.clients = append(s.clients, c)
	if old := s.byAddr[ip]; old != nil {
		c.interval = old.interval
	}
	s.byAddr[c.ip], s.processes[c.ip] = c, append(s.processes[c.ip], c)
	if http {
		s.at(s.between(0, 5*time.Second), func() { s.beat(c) })
	} else {
		s.at(s.between(0, time.Second), func() { s.connect(c) })
	}
	return c
}

// pick returns a node that serves.
func (s *sim) pick() *simNode {
	var ready []*simNode
	for _, n := range s.nodes {
		if n.serves() {
			ready = append(ready, n)
		}
	}
	if len(ready) == 0 {
		return nil
	}
	return ready[s.random.IntN(len(ready))]
}

// lost makes a client connect again after a while.
func (c *simClient) lost(after time.Duration) {
	s := c.home.sim
	delete(s.open, c.conn)
	c.connected, c.home, c.last, c.lastRun = false, nil, c.home, c.homeRun
	c.moves++
	if c.alive {
		s.at(after, func() { s.connect(c) })
	}
}

func (s *sim) connect(c *simClient) {
	if !c.alive || c.connected {
		return
	}
	n := s.pick()
	if n == nil {
		s.at(200*time.Millisecond, func() { s.connect(c) })
		return
	}
	c.goTo(n)
}

// goTo gives a client a connection to a node.
func (c *simClient) goTo(n *simNode) {
	s := n.sim
	s.conns++
	c.home, c.homeRun, c.connected = n, n.run, true
	c.conn = fmt.Sprintf("%d_%s_%d", s.conns, c.ip, s.conns)
	c.moves++
	c.since = s.now
	s.log("%s connects to %s as %s", c.ip, n.name, c.conn)
	s.open[c.conn], c.registered = c, false
	if c.wanted && c.reconnected && !s.quiet && s.chance(0.1) { // it deregisters before its SDK has registered again
		c.wanted = false
		c.publish()
	} else if c.wanted {
		c.publish()
	}
	c.reconnected = true
}

// publish sends what the client wants over its connection.
func (c *simClient) publish() {
	n, run, conn := c.home, c.homeRun, c.conn
	p := consistency.Publication{Service: c.svc, Publisher: conn, Cause: consistency.CauseClient}
	if c.wanted {
		p.Instances = []*naming.Registration{c.instance()}
	}
	life, opened, sent := c.life(), c.since, n.now
	if !c.registered {
		n.contest(c)
	}
	c.registered = c.wanted
	n.do(run, func() {
		n.serveConnection(c, p, opened, sent)
		if len(p.Instances) == 0 {
			n.acknowledge(c, life)
		}
	})
}

// parted reports whether nodes have different information.
func (s *sim) parted() bool {
	if s.now-s.lossy < 10*time.Second {
		return true
	}
	for _, at := range s.healed {
		if s.now-at < 10*time.Second {
			return true
		}
	}
	return len(s.cuts) > 0 || slices.ContainsFunc(s.nodes, func(n *simNode) bool {
		return n.paused || n.resumed > 0 && s.now-n.resumed < 10*time.Second
	})
}

// beat is one heartbeat of a client over HTTP, to any node.
func (s *sim) beat(c *simClient) {
	if !c.alive {
		return
	}
	again := c.interval
	defer func() { s.at(again, func() { s.beat(c) }) }()
	if !c.wanted {
		return
	}
	n := s.pick()
	if n == nil {
		again = 200 * time.Millisecond
		return
	}
	key := beatOf{c.svc, naming.Address(c.ip, 80)}
	if !c.registered || len(n.table.Published(key.svc, key.publisher)) == 0 {
		c.registered = true
		n.serveHTTP(c, consistency.Publication{
			Service: c.svc, Publisher: key.publisher, Instances: []*naming.Registration{c.instance()}, Heartbeats: true,
		})
		return
	}
	owner := n.forward(key)
	if owner == nil { // this node keeps the client then
		owner = n
	}
	s.log("%s beats at %s, which tells %s", key.publisher, n.name, owner.name)
	owner.beats[key] = s.now
	owner.core.Heartbeat(owner.time(), key.svc, key.publisher)
}

// act lets a client do something.
func (s *sim) act(c *simClient) {
	if !c.alive {
		return
	}
	if c.http {
		n := s.pick()
		if n == nil {
			return
		}
		key := beatOf{c.svc, naming.Address(c.ip, 80)}
		p := consistency.Publication{Service: c.svc, Publisher: key.publisher, Heartbeats: true, Cause: consistency.CauseClient}
		switch x := s.random.IntN(10); {
		case x < 4 && c.wanted: // other content
			c.content++
			p.Instances = []*naming.Registration{c.instance()}
		case x < 7:
			c.wanted = !c.wanted
			if c.wanted {
				c.gen++
				p.Instances = []*naming.Registration{c.instance()}
			}
		case x < 8:
			c.alive = false
			s.log("%s dies", c.ip)
			return
		default:
			return
		}
		c.registered = c.wanted
		n.serveHTTP(c, p)
		if !c.wanted && s.chance(0.3) {
			c.alive = false
			s.succeed(c)
		}
		return
	}
	if c.connected && c.home.paused && c.wanted { // the request waits in a socket
		c.content++
		c.publish()
	}
	if !c.connected || !c.home.working() || c.home.run != c.homeRun {
		return
	}
	switch x := s.random.IntN(13); {
	case x == 10: // its connection breaks, and the node does not notice for a while
		old, run, conn := c.home, c.homeRun, c.conn
		s.at(s.between(time.Second, 8*time.Second), func() { old.dropConn(run, c.svc, conn, false) })
		c.lost(s.between(time.Millisecond, 100*time.Millisecond))
	case x == 11 && s.byAddr[c.ip] == c:
		s.exit(c)
		s.succeed(c)
	case x == 12 && s.byAddr[c.ip] == c:
		s.succeed(c)
	case x > 10:
	case x < 3: // other content
		if c.wanted {
			c.content++
			c.publish()
		}
	case x < 6:
		c.wanted = !c.wanted
		if c.wanted {
			c.gen++
		}
		c.publish()
	case x < 8: // its connection breaks
		c.home.dropConn(c.homeRun, c.svc, c.conn, false)
		c.lost(s.between(time.Millisecond, 100*time.Millisecond))
	case x < 9:
		s.log("%s dies", c.ip)
		c.alive = false
		c.home.dropConn(c.homeRun, c.svc, c.conn, false)
	default: // it is asked to go to another node, and leaves this one when it is there
		n := s.pick()
		if n == nil || n == c.home {
			return
		}
		old, run, conn := c.home, c.homeRun, c.conn
		c.last, c.lastRun = old, run
		if s.chance(0.7) { // SDKs use the old connection no longer
			delete(s.open, conn)
		}
		c.goTo(n)
		s.at(s.between(0, 3*time.Second), func() {
			old.dropConn(run, c.svc, conn, true)
		})
	}
}
