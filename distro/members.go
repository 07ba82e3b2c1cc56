package distro

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
)

var (
	// errNotMember means that no living node has that name.
	errNotMember = errors.New("not an alive member")
	// errNotRunning means that the membership is not started or is closed.
	errNotRunning = errors.New("membership is not running")
	// errTooLarge means that a message is larger than maxMessage.
	errTooLarge = errors.New("message too large")
)

// maxMessage is the largest payload of Send, in bytes.
const maxMessage = 16 << 20

// sendsPerPeer limits the concurrent messages to one node. It bounds the memory and the
// goroutines for a node that does not read.
const sendsPerPeer = 32

// Member is a node as known from gossip.
type Member struct {
	Name string
	ID   string // Raft server id, a UUID in the data folder
	// Boot identifies the run of the node. It increases with each start.
	Boot                           uint64
	IP                             string // that other nodes dial
	HTTPPort, GRPCPort             int
	PeerPort, RaftPort, GossipPort int
	Version                        string
	Draining, Leaving, Voter       bool
	Alive                          bool // also while it is suspected to be dead
}

// gossip returns the gossip address of the member.
func (m Member) gossip() string { return net.JoinHostPort(m.IP, strconv.Itoa(m.GossipPort)) }

// Members maintains the list of nodes and sends messages between them. All methods are
// safe for concurrent use.
type Members struct {
	cfg       MembersConfig
	log       *problem.Reporter
	metrics   *memberMetrics
	lookup    func(ctx context.Context, host string) ([]netip.Addr, error)
	transport memberlist.NodeAwareTransport
	streams   *streams // the same; nil if the configuration has a transport
	ctx       context.Context
	cancel    context.CancelFunc
	wg        sync.WaitGroup
	closing   sync.Once
	closeErr  error
	callbacks gate
	updates   sync.Mutex // orders calls of Update; taken before mu
	alive     atomic.Pointer[[]Member]
	wakeCh    chan struct{} // of capacity 1, wakes dispatch: there is an event or a conflict
	joinedCh  chan struct{} // closed after the first attempt to join

	listeners []func(Event)
	receive   func(from string, payload []byte)

	mu        sync.Mutex
	phase     int32
	list      *memberlist.Memberlist // nil before Start
	self      Member
	others    map[string]*member // by name, alive or lost
	changed   []string           // names with a pending event, each once
	evidence  evidence
	conflicts map[string]conflict // not logged yet
	refused   *conflictError      // the other nodes refuse this node; nil if they do not
	confirmed bool                // the other nodes have accepted this node's name
	stray     error               // an address of Join belongs to another cluster; nil if none did in the last round
}

// member is another node.
type member struct {
	Member
	reported Member // as of the last event
	queued   bool   // in changed
	lost     time.Time
	goodbye  uint64        // boot id of its last goodbye
	sends    chan struct{} // one value for each message that is being sent
}

// NewMembers binds the sockets. If it succeeds, call Close.
func NewMembers(cfg MembersConfig, log *problem.Reporter) (*Members, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.Network == nil {
		cfg.Network = peernet.New("", log)
	}
	m := &Members{
		cfg:       cfg,
		log:       log.With("component", "members"),
		transport: cfg.Transport,
		lookup:    resolve,
		wakeCh:    make(chan struct{}, 1),
		joinedCh:  make(chan struct{}),
		others:    make(map[string]*member),
		conflicts: make(map[string]conflict),
		self:      cfg.Self,
	}
	var err error
	if m.transport == nil {
		m.streams, err = listenStreams(cfg.Network, cfg.Bind, cfg.Port, cfg.DialTimeout, libraryLog(m.log.Logger))
		if err != nil {
			return nil, err
		}
		m.transport = m.streams
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.self.Alive = true
	m.self.IP, m.self.GossipPort, err = m.advertised()
	if err != nil {
		m.cancel()
		return nil, errors.Join(err, m.transport.Shutdown())
	}
	m.refreshLocked()
	m.metrics = newMemberMetrics(m, cfg.Metrics)
	return m, nil
}

// advertised returns the address that other nodes dial.
func (m *Members) advertised() (ip string, port int, err error) {
	host := m.cfg.Self.IP
	if m.streams != nil {
		host, port = cmp.Or(host, m.cfg.Bind), m.streams.port()
	}
	addr, port, err := m.transport.FinalAdvertiseAddr(host, port)
	if err != nil {
		return "", 0, fmt.Errorf("the advertised address: %w", err)
	}
	return addr.String(), port, nil
}

// resolve returns the addresses of a host, IPv4 first.
func resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	for n := range found {
		found[n] = found[n].Unmap()
	}
	slices.SortFunc(found, netip.Addr.Compare)
	return slices.Compact(found), nil
}

// Listen adds a listener; call it before Start. One goroutine calls all listeners, in
// order. They may call any method of m except Close. A slow listener delays only events.
func (m *Members) Listen(fn func(Event)) { m.listeners = append(m.listeners, fn) }

// Receive sets the handler for messages from other nodes; call it before Start. Many
// goroutines call fn, in no particular order. It must not block, and may keep the payload.
// The sender may not be a member yet.
func (m *Members) Receive(fn func(from string, payload []byte)) { m.receive = fn }

// Start starts gossip and waits up to JoinTimeout for the first attempt to join. If no
// node answers, it returns nil and tries again until Close. A *conflictError means that
// another living node has this node's name. After an error call Close.
func (m *Members) Start() error {
	m.mu.Lock()
	if m.phase != created {
		m.mu.Unlock()
		return errNotRunning
	}
	m.phase = started
	m.mu.Unlock()
	list, err := memberlist.Create(m.library())
	if err != nil {
		return fmt.Errorf("start gossip: %w", err)
	}
	m.mu.Lock()
	m.list = list
	m.mu.Unlock()
	m.spawn(m.dispatch)
	m.spawn(m.rejoin)
	timer := time.NewTimer(m.cfg.JoinTimeout)
	defer timer.Stop()
	select {
	case <-m.joinedCh:
	case <-timer.C:
	case <-m.ctx.Done():
		return errNotRunning
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.refused != nil && m.refused.Answers {
		return m.refused
	}
	return nil
}

// library returns the configuration of the library.
func (m *Members) library() *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = m.cfg.Self.Name
	c.Transport = m.transport
	c.BindPort = m.self.GossipPort
	c.AdvertiseAddr, c.AdvertisePort = m.self.IP, m.self.GossipPort
	c.UDPBufferSize -= peernet.Overhead
	c.ProbeInterval, c.ProbeTimeout = m.cfg.ProbeInterval, m.cfg.ProbeTimeout
	c.SuspicionMult = m.cfg.SuspicionMult
	c.PushPullInterval, c.GossipInterval = m.cfg.PushPullInterval, m.cfg.GossipInterval
	c.DeadNodeReclaimTime = m.cfg.ReclaimTime
	c.TCPTimeout = m.cfg.StreamTimeout
	c.EnableCompression = false
	d := delegate{m}
	c.Delegate, c.Events, c.Alive, c.Merge, c.Conflict = d, d, d, d, d
	c.Logger = libraryLog(m.log.Logger)
	return c
}

// spawn starts a goroutine that Close waits for, unless Close has begun.
func (m *Members) spawn(fn func()) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.phase == closed {
		return false
	}
	m.wg.Go(fn)
	return true
}

// Close tells the other nodes that this one leaves, for up to LeaveTimeout, and answers
// their probes for LeaveDelay. It returns after its goroutines have ended; some goroutines
// of the library end a little later, see the package documentation.
func (m *Members) Close() error {
	m.closing.Do(func() {
		m.mu.Lock()
		running := m.list != nil
		m.mu.Unlock()
		if running {
			m.leave()
		}
		m.mu.Lock()
		m.phase = closed
		list := m.list
		m.mu.Unlock()
		m.cancel()
		if list != nil {
			m.closeErr = list.Shutdown() // and the transport
		} else {
			m.closeErr = m.transport.Shutdown()
		}
		m.wg.Wait()
		m.callbacks.close()
		m.metrics.unregister(m.cfg.Metrics)
	})
	return m.closeErr
}

// leave tells the other nodes that this one leaves. It does nothing if another node owns
// this node's name, because they would remove that node.
func (m *Members) leave() {
	m.mu.Lock()
	list, name, refused := m.list, m.self.Name, m.refused != nil
	m.mu.Unlock()
	if refused {
		return
	}
	ctx, cancel := context.WithTimeout(m.ctx, m.cfg.LeaveTimeout)
	defer cancel()
	peers := slices.DeleteFunc(slices.Clone(m.Alive()), func(o Member) bool { return o.Name == name })
	// The library's own leave message can arrive before the flag in the meta data, and
	// then the flag is ignored. A goodbye is always read.
	var sent sync.WaitGroup
	for _, peer := range peers {
		sent.Go(func() {
			if err := m.send(ctx, peer.Name, kindGoodbye, nil); err != nil {
				m.log.Debug("goodbye was not sent", "peer", peer.Name, "err", err)
			}
		})
	}
	if err := m.update(func(self *Member) { self.Leaving = true }, m.cfg.LeaveTimeout/2); err != nil {
		m.log.Debug("leaving flag was not sent", "err", err)
	}
	sent.Wait()
	if err := list.Leave(m.cfg.LeaveTimeout / 2); err != nil {
		m.log.Debug("leave message was not sent", "err", err)
	}
	if len(peers) > 0 {
		timer := time.NewTimer(m.cfg.LeaveDelay)
		defer timer.Stop()
		<-timer.C
	}
}

// Ready returns nil between Start and Close. It returns a *conflictError while the other
// nodes refuse this one because of its name, and an error while this node has found no other
// one, and a node of another cluster at an address of Join.
func (m *Members) Ready() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.phase != started || m.list == nil {
		return errNotRunning
	}
	if m.refused != nil {
		return m.refused
	}
	if m.stray != nil && len(m.Alive()) == 1 {
		return m.stray
	}
	return nil
}

// Self returns this node.
func (m *Members) Self() Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.self
}

// Alive returns the living nodes with this one, sorted by name. The caller must not modify
// the slice.
func (m *Members) Alive() []Member { return *m.alive.Load() }

// Get returns the node with that name, which can be this one or a dead one.
func (m *Members) Get(name string) (Member, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if name == m.self.Name {
		return m.self, true
	}
	if o, ok := m.others[name]; ok {
		return o.Member, true
	}
	return Member{}, false
}

// ByID returns the node with that server id. If a copied data folder has given several
// nodes the same id, it prefers a living node, then the one that was started last.
func (m *Members) ByID(id string) (found Member, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if id == "" {
		return Member{}, false
	}
	if m.self.ID == id {
		return m.self, true
	}
	for _, o := range m.others {
		if o.ID != id {
			continue
		}
		if !ok || o.outranks(found) {
			found, ok = o.Member, true
		}
	}
	return found, ok
}

// outranks reports whether [Members.ByID] prefers m to another node with the same id.
func (m Member) outranks(o Member) bool {
	if m.Alive != o.Alive {
		return m.Alive
	}
	return m.Boot > o.Boot
}

// Update changes the meta data of this node: everything except its name and address. It
// does not wait until other nodes have received it.
func (m *Members) Update(fn func(*Member)) error { return m.update(fn, time.Nanosecond) }

// update waits up to the given time until one other node has received the change.
func (m *Members) update(fn func(*Member), wait time.Duration) error {
	m.updates.Lock()
	defer m.updates.Unlock()
	before := m.Self()
	self := before
	fn(&self)
	self.Name, self.IP, self.GossipPort, self.Alive = before.Name, before.IP, before.GossipPort, before.Alive
	if err := self.check(); err != nil {
		return err
	}
	m.mu.Lock()
	if m.phase == closed {
		m.mu.Unlock()
		return errNotRunning
	}
	m.self = self
	m.refreshLocked()
	list := m.list
	m.mu.Unlock()
	if list == nil {
		return nil
	}
	_ = list.UpdateNode(wait) // its only error is the timeout
	return nil
}

// Send sends the payload to a living node. It waits until the bytes are written, until ctx
// ends or for SendTimeout. It does not wait for an acknowledgement, and messages can arrive
// in another order. The caller can reuse the payload after the return.
func (m *Members) Send(ctx context.Context, name string, payload []byte) error {
	if len(payload) > maxMessage {
		return fmt.Errorf("send to %s: %w: %d bytes", name, errTooLarge, len(payload))
	}
	err := m.send(ctx, name, kindMessage, payload)
	m.metrics.sent(len(payload), err)
	return err
}

func (m *Members) send(ctx context.Context, name string, k kind, payload []byte) error {
	m.mu.Lock()
	list, self, other := m.list, m.self, m.others[name]
	if list == nil || m.phase == closed {
		m.mu.Unlock()
		return errNotRunning
	}
	if other == nil || !other.Alive {
		m.mu.Unlock()
		return fmt.Errorf("send to %s: %w", name, errNotMember)
	}
	to := &memberlist.Node{Name: name, Addr: net.ParseIP(other.IP), Port: uint16(other.GossipPort)}
	sends := other.sends
	m.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, m.cfg.SendTimeout)
	defer cancel()
	select {
	case sends <- struct{}{}:
	case <-ctx.Done():
		return fmt.Errorf("send to %s: %w", name, ctx.Err())
	case <-m.ctx.Done():
		return errNotRunning
	}
	message := envelope{k, self.Name, self.Boot, payload}.encode()
	result := make(chan error, 1)
	// The library's call has neither a timeout nor a context.
	if !m.spawn(func() {
		result <- list.SendReliable(to, message)
		<-sends
	}) {
		<-sends
		return errNotRunning
	}
	select {
	case err := <-result:
		if err != nil {
			return fmt.Errorf("send to %s: %w", name, err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("send to %s: %w", name, ctx.Err())
	}
}

// refreshLocked updates the slice that Alive returns.
func (m *Members) refreshLocked() {
	alive := []Member{m.self}
	for _, o := range m.others {
		if o.Alive {
			alive = append(alive, o.Member)
		}
	}
	slices.SortFunc(alive, func(a, b Member) int { return cmp.Compare(a.Name, b.Name) })
	m.alive.Store(&alive)
}

// gate runs callbacks until it is closed.
type gate struct {
	mu     sync.RWMutex
	closed bool
}

// run calls fn unless the gate is closed.
func (g *gate) run(fn func()) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if !g.closed {
		fn()
	}
}

// close waits for the running callbacks.
func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
}
