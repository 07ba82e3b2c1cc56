package replica

import (
	"slices"
	"time"

	"github.com/google/btree"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// Config of a Core.
type Config struct {
	Origin
	// Contact reports whether this node is in contact with a Raft leader, and so on the
	// majority's side of a partition. It must not block.
	Contact func() bool
	// Overloaded reports whether this node makes clients wait. It must not block. Nil: never.
	Overloaded func() bool
	// Wake says that Next may have a message for a peer. It must not block.
	Wake func(peer string)
	// Owns reports whether the requests of an HTTP client would be forwarded to this node if there were only the
	// preferred nodes. If there is none, all count.
	Owns func(publisher string, preferred func(node string) bool) bool

	// Grace is how long the instances of a node stay listed after it was shut down,
	// restarted, or is proven dead: 3 s until that is known, 14 s until an SDK notices a
	// frozen server, 3 s until it registers again, and a reserve. It is also the longest
	// wait for a sync round. A node that only does not answer has SilentGraces of it.
	// A node sets StoppedGrace too, so there Grace is only the unit of the other times.
	Grace time.Duration
	// StoppedGrace, unless it is 0, is that of a node that was shut down, restarted, or is proven dead.
	StoppedGrace time.Duration

	// Adopt says that this node now keeps the heartbeat timer of an HTTP client. It must not call
	// the core.
	Adopt func(svc naming.ServiceKey, publisher string, i *naming.Registration)
	// Starts says that this node must probe an instance; see [Core.Starting]. It must not call the core.
	Starts func(svc naming.ServiceKey, k naming.InstanceKey)

	// Ahead is how far the clock that the nodes share was ahead of this node's own in its last run.
	Ahead time.Duration
	// Memory is how long tombstones and ended logs are kept, to cover the entries that turn up late.
	Memory time.Duration

	PartSize int // bytes of entries in one message; its receiver is blocked for some ms
}

// DefaultGrace is the default of [Config].Grace.
const DefaultGrace = 30 * time.Second

// MaxJournalAge is the age beyond which a journal must not be restored in a cluster. Peers remember deregistrations
// for that time plus the longest isolation, in which the node may have missed them before it stopped.
const MaxJournalAge = 10 * time.Minute

// DefaultConfig returns the settings of production. Simulations use smaller ones.
func DefaultConfig() Config {
	return Config{
		Contact: func() bool { return true }, Wake: func(string) {},
		Owns:   func(string, func(string) bool) bool { return true },
		Adopt:  func(naming.ServiceKey, string, *naming.Registration) {},
		Starts: func(naming.ServiceKey, naming.InstanceKey) {},
		Grace:  DefaultGrace, Memory: MaxJournalAge + isolationGraces*DefaultGrace, PartSize: 64 << 10,
	}
}

// Core is the protocol of one node. Calls change it; it answers with changes of the table and
// with messages, which Next returns. It has no goroutine, socket or clock, so that a
// simulation can run many of them. Not safe for concurrent use.
type Core struct {
	cfg   Config
	table *consistency.DataStore

	now       time.Time // of the present call
	ticked    time.Time // the last tick
	pausedAt  time.Time // the last pause of this process was noticed
	contactAt time.Time // the last contact to a Raft leader
	resumeAt  time.Time // until then this node removes nothing
	sureAt    time.Time // it last knew who is alive; its own pauses are added
	clock     clock

	lostPeerAlone bool // a peer has stopped answering since the last contact to a Raft leader ended

	overloaded   bool      // this node makes clients wait
	overloadedAt time.Time // any node last did
	restartedAt  time.Time // a peer last joined after a quick restart
	returnedAt   time.Time // one last joined after a partition, a pause or a long absence

	entries  map[uint64]*entry // by address hash
	services map[naming.ServiceKey]*service
	own      *log
	logs     map[Origin]*log
	ordered  []*log          // the same, the oldest first
	dropped  map[Origin]bool // dead origins whose logs are no longer needed

	doubted   map[string][]*entry // of this node, by the connection whose answer is awaited
	questions []Question          // that have not been handed out

	peers    map[string]*peer
	alive    []*peer
	statusAt time.Time // a peer is to get a message even if nothing has changed
	part     cachedPart

	// Clients that wait for a sync round. HTTP clients have longer waits, which others must
	// not share.
	connWaits, httpWaits *btree.BTreeG[*wait]
	left                 int       // entries that this tick may still handle
	waited               uint64    // number of the last wait
	want                 time.Time // sync rounds must have begun at this time

	begun   time.Time
	loaded  bool   // this node has what its peers had when it started, or has waited long enough
	serving bool   // it has been loaded and in contact with a leader
	synced  bool   // it has had a sync round with a peer
	repairs uint64 // logs that were fetched again because of a difference

	changes []consistency.Write // of the present call
	found   []*entry            // of at
	views   []lifecycle.Entry   // of viewsOf
}

// New returns the core of a node without peers. It alone may change the table.
func New(cfg Config, table *consistency.DataStore, now time.Time) *Core {
	c := &Core{
		cfg: cfg, table: table, now: now, begun: now, contactAt: now, sureAt: now,
		entries: make(map[uint64]*entry), services: make(map[naming.ServiceKey]*service),
		connWaits: btree.NewG(32, (*wait).before), httpWaits: btree.NewG(32, (*wait).before),
		logs: make(map[Origin]*log), dropped: make(map[Origin]bool), peers: make(map[string]*peer),
		doubted: make(map[string][]*entry), clock: clock{ahead: cfg.Ahead, guessed: true},
	}
	c.own = &log{Origin: cfg.Origin, alive: true}
	c.logs[c.own.Origin], c.ordered = c.own, []*log{c.own}
	return c
}

// begin starts a call. A tick that is long overdue means that the process was paused. Its membership list and
// heartbeat timers are then out of date, so removals are suspended until the peers had time to report.
func (c *Core) begin(now time.Time) {
	c.now = now
	switch gap := now.Sub(c.ticked); {
	case c.ticked.IsZero():
	case gap > Tick+pause:
		c.sureAt = c.sureAt.Add(gap)
		c.ticked, c.pausedAt, c.resumeAt = now, now, now.Add(2*missed)
		c.cancelHTTPWaits()
	case gap > 2*Tick:
		// A throttled process runs in slices, each too short to be a pause. Its clients leave it as they would a
		// paused one, and may try it again before they reach another node.
		c.resumeAt = later(c.resumeAt, now.Add(gap))
	}
}

// flush shows the changes of a call to readers.
func (c *Core) flush() {
	if len(c.changes) == 0 {
		return
	}
	c.table.Apply(c.changes)
	clear(c.changes)
	c.changes = c.changes[:0]
	if cap(c.changes) > 40*tickBudget {
		c.changes = nil
	}
}

// Loaded reports whether this node has what its peers had when it started.
func (c *Core) Loaded() bool { return c.loaded }

// SyncWithPeers reports whether this node has what each living peer had at its start, and otherwise asks them.
// Unlike [Core.Loaded], the result changes back when a peer appears.
func (c *Core) SyncWithPeers() bool {
	isBehind := func(p *peer) bool { return p.synced.Before(c.begun) }
	if !slices.ContainsFunc(c.alive, isBehind) {
		return true
	}
	c.want = later(c.want, c.begun)
	c.ask()
	return false
}

// Serving reports whether this node has had contact to a Raft leader since it has loaded.
func (c *Core) Serving() bool { return c.serving }

// Tick runs the periodic work, for a limited number of entries. If it returns true, there is more to do: call
// it again soon, otherwise after a Tick.
func (c *Core) Tick(now time.Time) (more bool) {
	c.begin(now)
	defer c.flush()
	c.ticked, c.left = now, tickBudget
	c.noteContact()
	if !now.Before(c.unsureUntil()) {
		c.sureAt = now
	}
	c.overloaded = c.cfg.Overloaded != nil && c.cfg.Overloaded()
	if c.overloaded {
		c.noteOverload()
	}
	c.want = time.Time{}
	c.load()
	c.remove()
	c.examine()
	c.expireLogs()
	c.pruneTombstones()
	c.ask()
	if len(c.alive) == 0 || now.Before(c.statusAt) {
		return c.left == 0
	}
	c.statusAt = now.Add(statusInterval)
	if p := slices.MinFunc(c.alive, func(a, b *peer) int { return a.toldAt.Compare(b.toldAt) }); now.Sub(p.toldAt) >= statusInterval {
		p.due = true
		c.cfg.Wake(p.name)
	}
	return c.left == 0
}

// load finds out whether this node has what its peers had when it started. It does not wait
// longer than the grace period.
func (c *Core) load() {
	if c.loaded {
		return
	}
	for _, p := range c.alive {
		if p.synced.Before(c.begun) && c.now.Sub(c.begun) < c.cfg.Grace {
			c.want = later(c.want, c.begun)
			return
		}
	}
	// Instances from the journal that are known to be obsolete must be gone before clients read.
	obsolete := func(l *log) bool { return l.ended != 0 && l.reviewing || l.restored && l.outdated }
	c.loaded = !slices.ContainsFunc(c.ordered, obsolete) || c.now.Sub(c.begun) >= c.cfg.Grace
}

// Node is the state of another node in the membership list.
type Node struct {
	Origin
	Alive bool
	Death Death // if it is not alive
}

// Observe updates the state of another node from the membership list.
func (c *Core) Observe(now time.Time, n Node) {
	c.begin(now)
	defer c.flush()
	p := c.peers[n.Node]
	newRun := p == nil || p.boot != n.Boot
	var absentSince time.Time
	if p != nil && !p.alive {
		absentSince = p.lostAt
	}
	switch {
	case p == nil:
		p = &peer{name: n.Node, boot: n.Boot, lostAt: now}
		c.peers[n.Node] = p
	case p.boot != n.Boot: // a new run knows nothing
		was := Origin{p.name, p.boot}
		c.alive = slices.DeleteFunc(c.alive, func(o *peer) bool { return o == p })
		*p = peer{name: p.name, boot: n.Boot, lostAt: now}
		c.died(was, Restarted)
	}
	switch {
	case n.Alive && !p.alive:
		p.alive = true
		c.alive = append(c.alive, p)
		c.noteJoin(newRun, absentSince)
		c.returned(n.Origin)
		c.cfg.Wake(p.name)
	case !n.Alive && p.alive:
		p.alive, p.lostAt, p.flight, p.asked = false, now, 0, time.Time{}
		p.synced = time.Time{} // when it returns, it may have got heartbeats meanwhile
		c.noteLostPeer(n.Death)
		c.alive = slices.DeleteFunc(c.alive, func(o *peer) bool { return o == p })
		c.died(n.Origin, n.Death)
	case !n.Alive:
		c.died(n.Origin, n.Death) // perhaps it is known better why
	}
	for _, l := range c.ordered {
		if !l.alive && n.Alive && l.Node == n.Node && l.Boot != n.Boot {
			c.died(l.Origin, Restarted)
		}
		if c.isLost(l) { // its HTTP clients may be this node's now
			l.reviewAll()
		}
	}
}

// peerOf returns the peer that an origin is the present run of, nil if there is none.
func (c *Core) peerOf(o Origin) *peer {
	if p := c.peers[o.Node]; p != nil && p.boot == o.Boot {
		return p
	}
	return nil
}

// log returns the log of an origin, a new one if needed; nil if it is not needed any more.
func (c *Core) log(o Origin) *log {
	if l := c.logs[o]; l != nil || c.dropped[o] || len(c.logs) >= maxOrigins {
		return l
	}
	l := &log{Origin: o, alive: true, seenAt: c.clock.read(c.now)}
	c.logs[o], c.ordered = l, append(c.ordered, l)
	p := c.peers[o.Node]
	otherRunAlive := p != nil && p.boot != o.Boot && p.alive
	switch {
	case o.Node == c.own.Node || otherRunAlive:
		c.died(o, Restarted)
	case p == nil || !p.alive:
		c.died(o, Unknown)
	}
	return l
}

// maxOrigins bounds what other nodes can make this one remember.
const maxOrigins = 1 << 12

// died starts the grace period of an origin. That is the long one at first, because a node that does not answer may
// still serve its clients behind a partition. A reason that proves the end of the process shortens it.
func (c *Core) died(o Origin, why Death) {
	l := c.logs[o]
	if l == nil {
		return
	}
	if l.alive {
		l.alive, l.lostAt, l.why = false, c.now, min(why, Silent)
		l.deadline = c.now.Add(SilentGraces * c.cfg.Grace)
	}
	if why > max(l.why, Silent) {
		l.why, l.provenAt = why, c.now
		if end := c.now.Add(c.stoppedGrace()); end.Before(l.deadline) {
			l.deadline = end
		}
	}
}

// returned notes that an origin runs.
func (c *Core) returned(o Origin) {
	delete(c.dropped, o)
	l := c.log(o)
	if l != nil && l.dropping { // a part of it is missing
		l = c.renew(l)
	}
	if l == nil {
		return
	}
	l.watched = true
	if !l.alive {
		l.alive, l.why, l.deadline = true, Alive, time.Time{}
		l.reviewAll()
	}
}
