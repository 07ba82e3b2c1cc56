package distro

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/distro/internal/replica"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// DefaultGrace is the default of [Config].Grace.
const DefaultGrace = replica.DefaultGrace

// SilentGraces is the multiple of [Config].Grace that a node gets if it only does not answer.
const SilentGraces = replica.SilentGraces

// Config of a Store.
type Config struct {
	Node string
	Boot uint64 // number of this start of the node; see [NextBoot]
	// BootFile is the file of NextBoot, which the store updates. Empty: none.
	BootFile string
	// Members are the nodes of the cluster; nil on a standalone node.
	Members *Members
	// File keeps the instances for the next start. Empty: none.
	File         string
	Grace        time.Duration // see [replica.Config]
	StoppedGrace time.Duration // see [replica.Config]
	// Contact reports whether this node is in contact with a Raft leader; see
	// [replica.Config]. Nil: always.
	Contact func() bool
	// Overloaded: see [replica.Config].
	Overloaded func() bool
	// Refused reports whether the connections to a dead member show that its process has ended.
	// Then the process is dead, not partitioned. Nil: never.
	Refused func(ctx context.Context, m Member) bool

	Metrics prometheus.Registerer // nil: none
}

// Validate returns all errors of the configuration, joined.
func (c Config) Validate() error {
	var errs []error
	if c.Node == "" {
		errs = append(errs, errors.New("distro: node is empty: a node needs a name"))
	}
	if c.Members != nil {
		if self := c.Members.Self(); self.Name != c.Node || self.Boot != c.Boot {
			errs = append(errs, fmt.Errorf("distro: the node is %s, start %d, but member %s, start %d", c.Node, c.Boot, self.Name, self.Boot))
		}
	}
	return errors.Join(errs...)
}

// loadTimeout is how long a new node waits for the other nodes' instances. Then it serves
// those that it has.
const loadTimeout = 20 * time.Second

// Clients learns what the store found out about clients. No method may block, or call the
// store.
type Clients interface {
	// Adopt starts the heartbeat timer of an HTTP client that this node now owns.
	Adopt(svc naming.ServiceKey, publisher string, i *naming.Registration)
	// Joined says that another node has joined, which may know more about clients than this one.
	Joined()
	// Ask calls alive, on another goroutine, when the client of a connection has sent something after this call.
	Ask(connection string, alive func())
}

// Store is the ephemeral store of one node; it implements [consistency.Ephemeral].
type Store struct {
	cfg        Config
	clients    Clients // set by Start
	log        *problem.Reporter
	data       *consistency.DataStore
	metrics    *storeMetrics
	begin      time.Time
	state      atomic.Int32 // created, started, closed
	crashed    bool         // the last run did; set by Start
	restored   bool         // the logs were loaded from its journal; set by Start
	journal    *journal     // nil: there is no file
	loaded     atomic.Bool
	sharers    atomic.Pointer[sharers]
	draining   atomic.Bool
	ahead      atomic.Int64  // see [replica.Core.Ahead]
	savedAt    time.Time     // the boot file was written; only tick uses it
	savedAhead time.Duration // the offset in it
	inbox      inbox
	proofCh    chan Member // members whose death may be proven
	ctx        context.Context
	cancel     context.CancelFunc
	wg         sync.WaitGroup

	startListeners []func(naming.ServiceKey, naming.InstanceKey) // set before Start

	mu      sync.Mutex
	core    *replica.Core
	senders map[string]*sender
	waiters []waiter
	loading loading
}

const (
	created int32 = iota
	started
	closed
)

// New returns a store that is not started. It has the instances that the last run saved.
func New(cfg Config, log *problem.Reporter) (*Store, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	s := &Store{
		cfg: cfg, log: log.With("component", "distro"), begin: time.Now(), data: consistency.NewDataStore(),
		inbox: newInbox(), proofCh: make(chan Member, 64), senders: make(map[string]*sender),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	core := replica.DefaultConfig()
	core.Origin, core.Wake = replica.Origin{Node: cfg.Node, Boot: cfg.Boot}, s.wake
	core.Adopt = func(svc naming.ServiceKey, publisher string, i *naming.Registration) {
		s.clients.Adopt(svc, publisher, i)
	}
	core.Owns = s.ownsAmong
	core.Starts = s.announceStart
	if cfg.Contact != nil {
		core.Contact = cfg.Contact
	}
	if cfg.Grace > 0 {
		core.Grace = cfg.Grace
	}
	core.StoppedGrace = cfg.StoppedGrace
	core.Overloaded = cfg.Overloaded
	_, aheadMs := readBoot(cfg.BootFile)
	core.Ahead = time.Duration(aheadMs) * time.Millisecond
	if cfg.File != "" {
		s.journal = &journal{path: cfg.File, next: s.nextRecord, wakeCh: make(chan struct{}, 1)}
		s.data.Listen(func(consistency.ServiceChanged) { s.journal.wake() })
	}
	s.updateOwners()
	s.core = replica.New(core, s.data, s.now())
	s.ahead.Store(int64(s.core.Ahead()))
	s.metrics = newStoreMetrics(s, cfg.Metrics)
	if cfg.Members != nil {
		cfg.Members.Listen(s.observe)
		cfg.Members.Receive(s.inbox.put)
	}
	return s, nil
}

func (s *Store) now() time.Time { return s.steady(time.Now()) }

// steady returns the wall time at the start plus the time from then until t, so it does not jump.
func (s *Store) steady(t time.Time) time.Time { return s.begin.Round(0).Add(t.Sub(s.begin)) }

// Start makes the store accept writes. It is ready once it has the data of the other nodes.
func (s *Store) Start(clients Clients) error {
	s.clients = clients
	if !s.state.CompareAndSwap(created, started) {
		return nil
	}
	if s.journal != nil {
		s.restore()
	}
	if s.cfg.Members != nil {
		for _, m := range s.cfg.Members.Alive() {
			if m.Name != s.cfg.Node {
				s.observe(Event{Kind: Joined, Member: m})
			}
		}
		s.wg.Go(s.receive)
		s.wg.Go(s.prove)
	}
	s.tick()
	s.wg.Go(s.run)
	if s.journal != nil {
		s.wg.Go(s.keepJournal)
	}
	return nil
}

// Close makes every further write fail with ErrClosed, waits a moment until the other nodes
// have all changes, saves the instances, and returns after its goroutines ended. Reads go on.
// Close the store before the members.
func (s *Store) Close() error {
	var err error
	ran := s.state.Swap(closed) == started
	if ran {
		s.drain()
	}
	s.mu.Lock() // no goroutine starts any more
	s.cancel()
	s.mu.Unlock()
	s.wg.Wait()
	if ran {
		if s.journal != nil {
			err = s.journal.close()
		}
		err = errors.Join(err, s.saveTime())
	}
	s.metrics.unregister(s.cfg.Metrics)
	return err
}

// drain waits until every living peer has all changes of this node.
func (s *Store) drain() {
	end := time.NewTimer(loadTimeout / 10)
	defer end.Stop()
	look := time.NewTicker(replica.Tick / 10)
	defer look.Stop()
	for {
		behind := 0
		for _, p := range s.State().Peers {
			if p.Behind > 0 {
				behind++
			}
		}
		if behind == 0 {
			return
		}
		select {
		case <-look.C:
		case <-end.C:
			problem.Passing(s.log, "some nodes do not have the last changes of this one", "nodes", behind)
			return
		}
	}
}

// Ready returns nil while the store runs and has what the other nodes had when it started.
func (s *Store) Ready() error {
	if err := s.running(); err != nil {
		return err
	}
	if !s.loaded.Load() {
		return consistency.ErrNotReady
	}
	return nil
}

func (s *Store) running() error {
	switch s.state.Load() {
	case created:
		return consistency.ErrNotReady
	case closed:
		return consistency.ErrClosed
	}
	return nil
}

// do runs a call of the core, and then what waits for its results.
func (s *Store) do(call func(now time.Time)) {
	s.mu.Lock()
	call(s.now())
	s.ahead.Store(int64(s.core.Ahead()))
	if len(s.waiters) > 0 {
		s.releaseLocked()
	}
	s.updateLoadedLocked()
	questions := s.core.Questions()
	s.mu.Unlock()
	for _, q := range questions {
		s.clients.Ask(q.Connection, func() { _ = s.write(s.ctx, func(now time.Time) { s.core.Confirm(now, q) }) })
	}
}

// write is do for a change, which is refused unless the store runs.
func (s *Store) write(ctx context.Context, change func(now time.Time)) error {
	if err := errors.Join(s.running(), ctx.Err()); err != nil {
		return err
	}
	s.do(change)
	return nil
}

// Publish implements [consistency.Store].
func (s *Store) Publish(ctx context.Context, p consistency.Publication) error {
	a := consistency.ArrivalOf(ctx)
	return s.write(ctx, func(now time.Time) {
		p.Stamp = s.stampLocked(now, a)
		if !a.Opened.IsZero() {
			p.Opened = s.core.Stamp(now, now.Sub(s.steady(a.Opened)))
		}
		s.core.Publish(now, p)
	})
}

// Stamp implements [consistency.Ephemeral].
func (s *Store) Stamp(a consistency.Arrival) (stamp naming.Stamp) {
	s.do(func(now time.Time) { stamp = s.stampLocked(now, a) })
	return stamp
}

func (s *Store) stampLocked(now time.Time, a consistency.Arrival) naming.Stamp {
	switch {
	case a.Stamp != 0:
		return a.Stamp
	case a.Received.IsZero():
		return s.core.Stamp(now, 0)
	}
	return s.core.Stamp(now, now.Sub(s.steady(a.Received)))
}

// Registered implements [consistency.Ephemeral].
func (s *Store) Registered(svc naming.ServiceKey, connection string) []*naming.Registration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Registered(svc, connection)
}

// Life implements [consistency.Ephemeral].
func (s *Store) Life(svc naming.ServiceKey, k naming.InstanceKey) naming.Life {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Life(s.now(), svc, k)
}

// Lose implements [consistency.Ephemeral].
func (s *Store) Lose(svc naming.ServiceKey, publisher string, loss consistency.Loss) {
	_ = s.write(s.ctx, func(now time.Time) { s.core.Lose(now, svc, publisher, loss) })
}

// MarkUnhealthy implements [consistency.Ephemeral].
func (s *Store) MarkUnhealthy(svc naming.ServiceKey, publisher string) {
	_ = s.write(s.ctx, func(now time.Time) { s.core.MarkUnhealthy(now, svc, publisher) })
}

// Heartbeat implements [consistency.Ephemeral].
func (s *Store) Heartbeat(svc naming.ServiceKey, publisher string) (i *naming.Registration, err error) {
	err = s.write(s.ctx, func(now time.Time) { i = s.core.Heartbeat(now, svc, publisher) })
	return i, err
}

// OwnsTimer implements [consistency.Ephemeral].
func (s *Store) OwnsTimer(svc naming.ServiceKey, publisher string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.OwnsTimer(svc, publisher)
}

// Published implements [consistency.Store].
func (s *Store) Published(svc naming.ServiceKey, publisher string) []*naming.Registration {
	return s.data.Published(svc, publisher)
}

// Service implements [consistency.Store].
func (s *Store) Service(svc naming.ServiceKey) (naming.Service, bool) { return s.data.Service(svc) }

// ServiceAt implements [consistency.Store].
func (s *Store) ServiceAt(svc naming.ServiceKey, k naming.InstanceKey) (naming.Service, bool) {
	return s.data.ServiceAt(svc, k)
}

// AtAddress implements [consistency.Store].
func (s *Store) AtAddress(svc naming.ServiceKey, ip string, port int) []consistency.Datum {
	return s.data.AtAddress(svc, ip, port)
}

// Stat implements [consistency.Store].
func (s *Store) Stat(svc naming.ServiceKey) consistency.Stat { return s.data.Stat(svc) }

// Matching implements [consistency.Store].
func (s *Store) Matching(svc naming.ServiceKey, fits func(*naming.Registration) bool) []consistency.Datum {
	return s.data.Matching(svc, fits)
}

// Usage implements [consistency.Store].
func (s *Store) Usage(namespace string) consistency.Usage { return s.data.Usage(namespace) }

// Services implements [consistency.Store].
func (s *Store) Services(namespace string) []naming.ServiceKey { return s.data.Services(namespace) }

// Watch implements [consistency.Store].
func (s *Store) Watch(fn func(consistency.Change)) { s.data.Watch(fn) }

// Listen implements [consistency.Store].
func (s *Store) Listen(fn func(consistency.ServiceChanged)) { s.data.Listen(fn) }

// Publications implements [consistency.Store].
func (s *Store) Publications(svc naming.ServiceKey) []consistency.Publication {
	return s.data.Publications(svc)
}

// Counts returns the number of services and of published instances.
func (s *Store) Counts() (services, instances int) { return s.data.Counts() }

// State describes the replicas of all nodes.
func (s *Store) State() replica.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.State(s.now())
}
