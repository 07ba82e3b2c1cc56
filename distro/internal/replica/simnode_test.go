package replica

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// simNode is one node, over all its runs.
type simNode struct {
	*sim
	id       int
	name     string
	up       bool
	leaving  bool
	paused   bool
	late     []func() // what happens to it while it is paused
	pausedAt time.Duration
	resumed  time.Duration
	joined   time.Duration // another node last joined
	expireAt time.Duration
	skew     time.Duration
	run      int
	boot     uint64
	core     *Core
	table    *consistency.DataStore
	pumps    map[string]*simPump
	views    map[int]*simView
	rows     map[naming.ServiceKey]map[string]int // address: registration, as last read
	shown    map[string]bool                      // the lives that were ever read
	spoilt   map[string]bool
	starting map[consistency.Key]bool
	beats    map[beatOf]time.Duration
	closed   map[string]time.Duration // connection: when this node lost it
	received map[string]datum         // connection: the newest entry that the network delivered
	isolated time.Duration            // when it last had no contact to a leader

	serving         bool                                    // it has been loaded and in contact with a leader
	lives           map[naming.ServiceKey]map[string]string // address: life, as last read
	expected        []*simEnd                               // deregistrations that have not arrived
	known           map[string]time.Duration                // life: when its deregistration arrived
	away            map[string]bool                         // of those, the ones that have left the list
	saved, unsaved  []string                                // of those, the ones in the file and the others
	disk            [][]byte
	journal         *Journal
	savedAt, offset time.Duration
}

type beatOf struct {
	svc       naming.ServiceKey
	publisher string
}

type simPump struct {
	planned bool // an event is queued
	at      time.Duration
	busy    bool
	again   bool // it was woken meanwhile
}

// simView is a node's state of another node.
type simView struct {
	alive bool
	boot  uint64
	bad   time.Duration // since when it cannot be reached; 0: it can
	good  time.Duration // since when it can
	tries int
}

// time is what the node's clock shows. It has been set wrong, but it does not jump
// while the process runs.
func (n *simNode) time() time.Time {
	return time.UnixMilli(simStart).Add(n.now + n.skew)
}

func (n *simNode) boots() {
	n.sim.boots++
	n.run++
	n.up, n.paused, n.leaving, n.late, n.serving = true, false, false, nil, false
	if n.run == 1 || n.sim.boots%4 == 0 { // an empty disk, and another clock
		n.disk, n.saved, n.offset, n.skew = nil, nil, 0, n.between(-time.Hour, time.Hour)
	}
	n.boot = uint64(n.time().Add(n.offset).UnixMilli())
	n.lives, n.known, n.away = make(map[naming.ServiceKey]map[string]string), make(map[string]time.Duration), make(map[string]bool)
	n.unsaved, n.journal = nil, nil
	for _, life := range n.saved {
		n.known[life], n.away[life] = n.now, true
	}
	cfg := DefaultConfig()
	cfg.Origin = Origin{n.name, n.boot}
	cfg.Contact, cfg.Wake = n.contact, n.wake
	cfg.Owns = ownsIn(func() *Core { return n.core })
	if n.seed%2 == 0 { // otherwise a transfer never has several parts
		cfg.PartSize = 300
	}
	n.table = consistency.NewDataStore()
	n.pumps = make(map[string]*simPump)
	n.rows, n.shown, n.spoilt = make(map[naming.ServiceKey]map[string]int), make(map[string]bool), make(map[string]bool)
	n.beats = make(map[beatOf]time.Duration)
	n.closed, n.received, n.isolated = make(map[string]time.Duration), make(map[string]datum), 0
	cfg.Adopt = func(svc naming.ServiceKey, publisher string, _ *naming.Registration) {
		n.log("%s adopts %s", n.name, publisher)
		n.beats[beatOf{svc, publisher}] = n.now
	}
	n.starting = make(map[consistency.Key]bool)
	cfg.Starts = func(svc naming.ServiceKey, k naming.InstanceKey) {
		n.starting[consistency.Key{Service: svc, Instance: k}] = true
	}
	n.configure(&cfg)
	n.core = New(cfg, n.table, n.time())
	n.table.Listen(n.changed)
	for _, v := range n.views {
		*v = simView{}
	}
	n.log("%s starts, boot %d, clock %v", n.name, n.boot, n.skew.Round(time.Second))
	n.restore()
	n.join()
}

// join is what Start of membership does: who joins learns of all at once, and they
// of it soon.
func (n *simNode) join() {
	run := n.run
	for _, o := range n.nodes {
		if o == n || o.leaving || !n.reachable(n, o) {
			continue
		}
		v, back := n.views[o.id], o.views[n.id]
		v.alive, v.boot = true, o.boot
		n.tell(o, v, false)
		oRun := o.run
		n.at(n.between(0, 600*time.Millisecond), func() {
			o.do(oRun, func() {
				if n.up && n.run == run && !n.leaving && (!back.alive || back.boot != n.boot) {
					back.alive, back.boot = true, n.boot
					o.tell(n, back, false)
				}
			})
		})
	}
}

// crash ends the process.
func (n *simNode) crash() {
	n.log("%s crashes", n.name)
	n.up, n.paused, n.core = false, false, nil
	run := n.run
	for _, c := range n.clients {
		if c.home == n && c.homeRun == run && c.connected {
			c.lost(n.between(0, 3*time.Second))
		}
	}
}

// working tells whether it runs now.
func (n *simNode) working() bool { return n.up && !n.paused }

// serves reports whether it accepts clients.
func (n *simNode) serves() bool { return n.working() && n.serving && !n.leaving }

func (s *sim) named(name string) *simNode {
	return s.nodes[slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.name == name })]
}

// do runs something in the node now, or when its pause is over.
func (n *simNode) do(run int, fn func()) {
	switch {
	case !n.up || n.run != run:
	case n.paused:
		if len(n.late) < 2000 { // what does not fit into sockets is lost
			n.late = append(n.late, fn)
		}
	default:
		fn()
		n.ask()
	}
}

func (n *simNode) tick() {
	if n.working() {
		if !n.contact() {
			n.isolated = n.now
		}
		for n.core.Tick(n.time()) {
		}
		n.expire()
		n.probeStarts()
		n.ask()
		n.offset = n.core.Ahead()
		if !n.serving && n.core.serving && n.contact() && n.hasMetPeers() {
			n.compareClock()
			n.serving, n.disk, n.journal = true, nil, new(Journal)
			for svc, lives := range n.lives { // clients read from now on
				delete(n.lives, svc)
				n.judgeLives(svc, lives)
			}
		}
		if n.serving && !n.quiet { // no node stops any more
			n.save()
		}
		if n.now%(2*time.Second) < Tick {
			n.probe()
		}
	}
	n.at(Tick, n.tick)
}

// hasMetPeers reports whether it has had a message of each living peer, and there is one.
func (n *simNode) hasMetPeers() bool {
	return len(n.core.alive) > 0 && !slices.ContainsFunc(n.core.alive, func(p *peer) bool { return p.seen == 0 })
}

// living returns a process at an address that runs, or else the latest one.
func (s *sim) living(ip string) *simClient {
	for _, c := range s.processes[ip] {
		if c.alive {
			return c
		}
	}
	return s.byAddr[ip]
}

// hasRoute reports whether no firewall stands between the node and the port of a client.
func (n *simNode) hasRoute(c *simClient) bool { return (n.id+n.processes[c.ip][0].id)%4 != 0 }

// probe connects to all targets of the node.
func (n *simNode) probe() {
	for _, t := range append(n.core.NewTargets(), n.core.Unconfirmed()...) {
		c, was := n.living(t.IP), t.Ref.(*entry).marked()
		n.core.Probed(n.time(), t, c.alive && n.hasRoute(c))
		if !was && t.Ref.(*entry).marked() && (c.alive || !n.hasRoute(c)) {
			n.fail("%s has marked %s, which it can reach or has never reached", n.name, t.IP)
		}
	}
}

// pause stops the process for a while.
func (n *simNode) pause(d time.Duration) {
	n.log("%s is paused for %v", n.name, d)
	n.paused, n.pausedAt = true, n.now
	run, resumed := n.run, n.resumed
	for _, c := range n.clients {
		if c.home == n && c.homeRun == run && c.connected && !c.http {
			// The client notices after a while, if the pause lasts.
			move := c.moves
			n.at(n.between(5*time.Second, 14*time.Second), func() {
				if n.run == run && n.paused && n.resumed == resumed && c.moves == move && c.alive {
					conn, svc := c.conn, c.svc
					c.lost(n.between(0, 3*time.Second))
					n.dropConn(run, svc, conn, false)
				}
			})
		}
	}
	n.at(d, func() {
		if n.run != run || !n.up {
			return
		}
		n.log("%s goes on", n.name)
		n.paused, n.resumed = false, n.now
		late := n.late
		n.late = nil
		for i, fn := range late {
			n.at(time.Duration(i)*10*time.Microsecond, func() { n.do(run, fn) })
		}
	})
}

// wake plans a pump.
func (n *simNode) wake(peer string) {
	p := n.pumps[peer]
	if p == nil {
		p = new(simPump)
		n.pumps[peer] = p
	}
	p.again = true
	n.plan(peer, p, n.between(0, 200*time.Microsecond))
}

func (n *simNode) plan(peer string, p *simPump, after time.Duration) {
	if p.busy || p.planned && p.at <= n.now+after {
		return
	}
	p.planned, p.at = true, n.now+after
	run, at := n.run, p.at
	n.at(after, func() {
		if p.planned && p.at == at {
			p.planned = false
			n.do(run, func() { n.pump(peer, p) })
		}
	})
}

// pump sends one message.
func (n *simNode) pump(name string, p *simPump) {
	peer := n.core.peers[name]
	to := n.named(name)
	if p.busy || peer == nil || !peer.alive {
		return
	}
	p.again = false
	out, again := n.core.Next(n.time(), name)
	if out == nil {
		if again > 0 {
			n.plan(name, p, again)
		}
		return
	}
	run := n.run
	p.busy = true
	n.messages, n.bytes = n.messages+1, n.bytes+len(out)
	end := func(after time.Duration) {
		n.at(after, func() {
			n.do(run, func() {
				p.busy = false
				n.plan(name, p, 0)
			})
		})
	}
	if _, cut := n.cuts[[2]int{n.id, to.id}]; cut || !to.up {
		if n.chance(0.5) {
			end(n.between(time.Millisecond, 5*time.Second))
		} else {
			end(time.Millisecond)
		}
		return
	}
	end(n.between(50*time.Microsecond, time.Millisecond))
	copies := 1
	if n.chance(n.loss) {
		copies = 0
		n.lossy = n.now
	} else if n.chance(0.02) {
		copies = 2
	}
	for range copies {
		delay := n.between(100*time.Microsecond, 5*time.Millisecond)
		if n.chance(0.05) {
			delay = n.between(0, 400*time.Millisecond)
		}
		toRun := to.run
		n.at(delay, func() {
			if _, cut := n.cuts[[2]int{n.id, to.id}]; cut {
				return
			}
			to.do(toRun, func() {
				m, err := Decode(out)
				if err != nil {
					n.fail("%s sent what cannot be read: %v", n.name, err)
					return
				}
				to.receive(m)
				to.core.Handle(to.time(), n.name, m)
				to.learn()
			})
		})
	}
}

// receive notes the entries of a message.
func (n *simNode) receive(m *Message) {
	for _, p := range m.parts {
		for _, d := range p.data {
			if d.seq >= n.received[d.publisher].seq {
				n.received[d.publisher] = d
			}
		}
	}
}

// watch is membership: it looks at the other nodes twice a second.
func (n *simNode) watch() {
	if n.working() {
		n.review()
	}
	n.at(500*time.Millisecond, n.watch)
}

func (n *simNode) review() {
	for _, o := range n.nodes {
		v := n.views[o.id]
		if o == n {
			continue
		}
		if !n.reachable(n, o) || o.leaving {
			if v.bad == 0 {
				v.bad, v.good, v.tries = max(n.now, 1), 0, 0
			}
			if left := o.leaving; v.alive && (left || n.now-v.bad > n.between(2500*time.Millisecond, 4*time.Second)) {
				v.alive = false
				n.tell(o, v, left)
			}
			if !v.alive && v.boot != 0 && !o.up && v.tries < 10 && n.linked(n, o) { // its port is refused
				v.tries++
				n.core.Observe(n.time(), Node{Origin: Origin{o.name, v.boot}, Death: Refused})
			}
			continue
		}
		if v.good == 0 {
			v.good = n.now
		}
		v.bad = 0
		if !v.alive && n.now-v.good >= n.between(0, 3*time.Second) || v.alive && v.boot != o.boot {
			v.alive, v.boot = true, o.boot
			n.tell(o, v, false)
		}
	}
}

func (n *simNode) tell(o *simNode, v *simView, left bool) {
	n.log("%s: %s alive=%v boot=%d left=%v", n.name, o.name, v.alive, v.boot, left)
	death := Silent
	if left {
		death = Left
	}
	n.core.Observe(n.time(), Node{Origin: Origin{o.name, v.boot}, Alive: v.alive, Death: death})
	if v.alive {
		n.joined = n.now
		n.wake(o.name)
	}
}

func (n *simNode) contact() bool {
	if n.leader < 0 {
		return false
	}
	l := n.nodes[n.leader]
	return l == n || l.working() && n.linked(n, l)
}

// changed reads a service again, and looks for what has gone that must not.
func (n *simNode) changed(c consistency.ServiceChanged) {
	s, _ := n.table.Service(c.Service)
	rows := make(map[string]int, len(s.Instances))
	lives := make(map[string]string, len(s.Instances))
	for _, i := range s.Instances {
		gen, _ := strconv.Atoi(i.Metadata.Get("gen"))
		rows[i.IP] = gen
		lives[i.IP] = i.Metadata.Get("life")
		n.shown[lives[i.IP]] = true
		n.judgeStart(i)
		if cl := n.byAddr[i.IP]; !i.Healthy && lives[i.IP] == cl.life() && cl.alive && cl.wanted && !n.abandonedBy(cl) && !n.excused(cl) {
			n.traceRow(cl)
			n.fail("%s shows %s as unhealthy, whose client is alive", n.name, i.IP)
		}
	}
	for ip := range n.rows[c.Service] {
		if _, ok := rows[ip]; !ok {
			for _, cl := range n.processes[ip] {
				n.gone(cl)
			}
		}
	}
	n.judgeLives(c.Service, lives)
	n.rows[c.Service] = rows
}

// abandonedBy reports whether a node may show a client as unhealthy although it is alive. The node must
// have lost a connection of the client, and have had no leader a grace period later. The excuse ends
// three grace periods after the leader is back: the node looks again after one, and waits for its peers.
func (n *simNode) abandonedBy(c *simClient) bool {
	grace := DefaultConfig().Grace
	for conn, at := range n.closed {
		if strings.Contains(conn, "_"+c.ip+"_") && n.isolated >= at+grace-Tick && n.now-max(n.isolated, n.resumed) < 3*grace {
			return true
		}
	}
	return false
}

// gone judges whether an instance may go from the view of a node.
func (n *simNode) gone(c *simClient) {
	n.log("%s: %s is gone", n.name, c.ip)
	if !c.alive || !c.wanted || !n.shown[c.life()] || c.contested != 0 || n.excused(c) {
		return
	}
	n.traceRow(c)
	n.fail("%s does not show %s any more, whose client is alive (home %v)", n.name, c.ip, c.home != nil && c.home.up)
}

// excused reports whether a node has no way to learn that a client is alive.
func (n *simNode) excused(c *simClient) bool {
	home := c.home
	if home == nil {
		home = c.last
	}
	since := n.now - c.since
	switch {
	case !n.serving, n.leaving, n.spoilt[c.ip]:
		return true
	case c.http:
		// No clock can order the entries of two partitioned nodes. In other cases, nodes wait 30 s for
		// heartbeats that cannot reach them.
		return c.apart || slices.ContainsFunc(n.nodes, func(o *simNode) bool { return n.apart(n, o) > 25*time.Second })
	case home == nil || home == n:
		return false
	case n.apart(n, home) > 0:
		return !n.toldBy(c, home) // it is cut off from the client's node
	case !home.working() && !n.hearsOf(c):
		return true // and those that it is not cut off from have not heard either
	case since < 500*time.Millisecond:
		return true // messages take that long
	case since < 15*time.Second && n.now-n.lossy < 15*time.Second:
		return true // or are lost, several times
	}
	return since < 5*time.Second && (!n.views[home.id].alive || n.now-home.resumed < 5*time.Second)
}

// toldBy reports whether a node that is partitioned from a client's home must have received the client's
// new home before.
func (n *simNode) toldBy(c *simClient, home *simNode) bool {
	o := c.last
	return o != nil && o != n && o != home && c.home == home && home.working() && o.working() && o.run == c.lastRun &&
		n.apart(n, o) == 0 && n.apart(o, home) == 0 && n.now-c.since > time.Second && n.now-n.lossy > 15*time.Second
}

// hearsOf reports whether this node is connected to a node that knows the client's present home. A node
// that still shows the former home does not count.
func (n *simNode) hearsOf(c *simClient) bool {
	return slices.ContainsFunc(n.nodes, func(o *simNode) bool {
		d, ok := o.received[c.conn]
		return o != n && o.working() && n.linked(n, o) && ok && !d.tombstone
	})
}

// traceRow logs the state of a client's address on all nodes.
func (n *simNode) traceRow(c *simClient) {
	if n.trace == nil {
		return
	}
	for _, o := range n.nodes {
		if !o.up || o.core.services[c.svc] == nil {
			continue
		}
		for _, e := range o.core.at(o.core.services[c.svc].at(c.instance().Key())) {
			n.log("%s has %s of %v (alive %v, ended %v): seq %d, %v, state %v, listed %v, %+v", o.name, e.publisher,
				e.log.Origin, e.log.alive, hasEnded(e.log), e.seq, e.cause, e.state, e.listed, e.Statement)
		}
	}
}

func (n *simNode) write(p consistency.Publication) {
	n.log("%s: %s publishes %d", n.name, p.Publisher, len(p.Instances))
	n.core.Publish(n.time(), p)
}

// dropConn is what a node does when a connection was lost.
func (n *simNode) dropConn(run int, svc naming.ServiceKey, conn string, moved bool) {
	stay := 500 * time.Millisecond
	if moved {
		stay = 10 * time.Second
	}
	delete(n.open, conn)
	n.do(run, func() {
		n.log("%s loses %s", n.name, conn)
		n.closed[conn] = n.now
		n.lose(svc, conn, stay, consistency.CauseConnectionClosed)
	})
}

// forward returns the node that takes what concerns a publisher over HTTP, nil if
// it cannot be reached.
func (n *simNode) forward(key beatOf) *simNode {
	name := ownerOf(n.core, key.publisher)
	for _, o := range n.nodes {
		if o.name == name && (o == n || o.working() && n.linked(n, o)) {
			return o
		}
	}
	return nil
}

// expire examines the clients over HTTP that are silent.
func (n *simNode) expire() {
	if n.now < n.expireAt {
		return
	}
	n.expireAt = n.now + 500*time.Millisecond
	for _, key := range sortedBeats(n.beats) {
		silent := n.now - max(n.beats[key], n.resumed)
		interval := n.byAddr[key.publisher[:len(key.publisher)-len(":80")]].interval
		switch {
		case silent < 3*interval:
		case !n.core.OwnsTimer(key.svc, key.publisher):
			n.log("%s no longer keeps %s", n.name, key.publisher)
			delete(n.beats, key)
		case silent < 6*interval:
			n.core.MarkUnhealthy(n.time(), key.svc, key.publisher)
		default:
			n.lose(key.svc, key.publisher, 0, consistency.CauseHeartbeatExpired)
		}
	}
}

func sortedBeats(beats map[beatOf]time.Duration) []beatOf {
	out := make([]beatOf, 0, len(beats))
	for k := range beats {
		out = append(out, k)
	}
	slices.SortFunc(out, func(a, b beatOf) int {
		return strings.Compare(a.publisher, b.publisher) // each is in one service
	})
	return out
}

// spoil makes a node forget something that another one has, as a fault of the program might.
func (n *simNode) spoil() {
	if !n.forgetful() {
		return
	}
	for _, l := range n.core.ordered {
		if l == n.core.own || l.live == 0 || !l.complete() || n.chance(0.5) {
			continue
		}
		for _, e := range l.first(0, int(l.live)) {
			if !e.state.tombstone() {
				n.log("%s forgets %s of %s", n.name, e.publisher, l.Node)
				n.spoilt[e.instance.IP] = true
				n.core.begin(n.time())
				n.core.lose(e)
				n.core.flush()
				return
			}
		}
	}
}

// difference describes how a node differs from what should be there in the end.
func (n *simNode) difference() string {
	want := make(map[string]string)
	for _, c := range n.clients {
		if c.alive && c.wanted {
			_, second := want[c.ip]
			want[c.ip] = fmt.Sprintf("%d/%d", c.gen, c.content)
			if c.http || second { // which of two nodes that were apart was told later, no clock can tell
				want[c.ip] = "any"
			}
		}
	}
	var out []string
	for _, k := range n.table.Services("") {
		s, _ := n.table.Service(k)
		for _, i := range s.Instances {
			have := i.Metadata.Get("gen") + "/" + i.Metadata.Get("content")
			if want[i.IP] != have && want[i.IP] != "any" {
				out = append(out, fmt.Sprintf("%s has %s instead of %q", i.IP, have, want[i.IP]))
			}
			if n.stillStarting(i) {
				out = append(out, i.IP+" is starting")
			}
			delete(want, i.IP)
		}
	}
	for ip, x := range want {
		out = append(out, fmt.Sprintf("%s %s is missing", ip, x))
	}
	slices.Sort(out)
	return strings.Join(out, ", ")
}
