package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
	"rollcall/naming"
)

const (
	// maxOperationBytes bounds one write, for which all later ones wait.
	maxOperationBytes = 1 << 20

	// One request to a follower has at most maxAppendBytes, or one entry. The library reads
	// maxAppendEntries into memory for it, whatever their size.
	maxAppendBytes   = maxOperationBytes
	maxAppendEntries = 32

	retryDelay       = 10 * time.Millisecond // before the next attempt after an error that passes soon
	transportTimeout = 10 * time.Second
	closeTimeout     = transportTimeout / 2 // of each step of Close
	transportPool    = 3
)

// Store is the replicated table of persistent datums. It implements
// [consistency.Store]; all methods are safe for concurrent use.
type Store struct {
	cfg       Config
	log       *problem.Reporter
	auditLog  *slog.Logger // without the component
	table     *consistency.DataStore
	fsm       *fsm
	logs      *logStore
	snapshots raft.SnapshotStore
	blank     bool     // the node was started without data
	peers     Peers    // set by Start; nil on a node without a cluster
	streams   *streams // nil if the configuration has a transport
	transport *peerTransport
	id        raft.ServerID
	batcher   *batcher
	witness   *witness
	lags      *lags
	metrics   *metrics

	ctx       context.Context // ends when Close begins
	stopCh    <-chan struct{} // ctx.Done()
	cancel    context.CancelFunc
	changedCh chan struct{}  // of capacity 1, wakes watch: the membership or Raft's configuration changed
	manageCh  chan struct{}  // of capacity 1, wakes manage
	verified  *rounds        // read indexes of this node as the leader
	asked     *rounds        // read indexes from the leader
	failedCh  chan error     // of capacity 1
	callers   sync.WaitGroup // goroutines that wait for results from Raft
	wg        sync.WaitGroup // all other goroutines

	running     atomic.Pointer[raft.Raft] // raft, for callbacks of the library
	membership  atomic.Pointer[view]
	health      atomic.Pointer[autopilot.State] // nil unless this node leads
	established atomic.Uint64                   // last term of this node's leadership in which it has applied all earlier entries
	lostTerm    atomic.Uint64                   // see [Stats]
	ready       atomic.Int32
	outdated    atomic.Bool // see checkOutdated

	closeOnce sync.Once
	closeErr  error

	mu              sync.Mutex
	raft            *raft.Raft // nil before Start
	closing         bool
	leader          leader
	leaderlessSince time.Time
	hadLeader       bool            // in this run
	firstElected    time.Time       // see [State]
	led             context.Context // ends when leader changes
	endLed          context.CancelFunc
}

var _ consistency.Persistent = (*Store)(nil)

// New opens the data folder and binds the address, so that conflicts with other processes
// (see [ErrInUse]) appear early. It starts nothing. If it succeeds, call Close.
func New(cfg Config, log *problem.Reporter) (*Store, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.Network == nil {
		cfg.Network = peernet.New("", log)
	}
	s := &Store{
		cfg:       cfg,
		log:       log.With("component", "raftstore"),
		auditLog:  log.Logger,
		table:     consistency.NewDataStore(),
		changedCh: make(chan struct{}, 1),
		manageCh:  make(chan struct{}, 1),
		failedCh:  make(chan error, 1),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.stopCh = s.ctx.Done()
	s.verified, s.asked = newRounds(s.verifiedIndex, s.stopCh), newRounds(s.askLeader, s.stopCh)
	s.led, s.endLed = context.WithCancel(s.ctx)
	s.membership.Store(new(view))
	s.metrics = newMetrics(s)
	s.lags = newLags(s.log, cfg.promoteAfter())
	s.fsm = newFSM(s.table, cfg.SnapshotBytes)
	s.batcher = newBatcher(s.fsm.order, cfg.overlapAfter())
	s.fsm.watch, s.fsm.metrics, s.fsm.noticed = &stopwatch{log: s.log}, s.metrics, s.PeersChanged
	if err := s.open(); err != nil {
		return nil, errors.Join(fmt.Errorf("raftstore: %w", err), s.release())
	}
	if cfg.Metrics != nil {
		if err := cfg.Metrics.Register(s.metrics); err != nil {
			return nil, errors.Join(fmt.Errorf("raftstore: %w", err), s.release())
		}
	}
	return s, nil
}

// fail is called with an error after which the node cannot apply the log.
func (s *Store) fail(err error) {
	problem.PassingError(s.log, "the node cannot apply persistent data any more", "err", err)
	select {
	case s.failedCh <- err:
	default:
	}
}

// Failed returns a channel that receives an error when the log or a snapshot from the
// leader has content that this program cannot apply, such as an entry of a newer
// version. The store applies nothing after that, and the process should end.
func (s *Store) Failed() <-chan error { return s.failedCh }

// Addr returns the address that other nodes dial.
func (s *Store) Addr() string {
	if s.streams == nil {
		return string(s.cfg.Transport.LocalAddr())
	}
	return s.streams.Addr().String()
}

// ID returns the server id, a UUID that is stored in the data folder.
func (s *Store) ID() string { return string(s.id) }

// Start restores the state from the data folder and joins Raft. peers is nil on a node
// without a cluster. Start fails if the folder is damaged and the log cannot repair it.
// When it returns, the store serves reads; [Store.Ready] tells when they are complete.
func (s *Store) Start(peers Peers) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return consistency.ErrClosed
	}
	if s.raft != nil {
		return errors.New("raftstore: started twice")
	}
	if peers == nil && s.cfg.Expect > 1 {
		return fmt.Errorf("raftstore: %d nodes are expected, but the node has no cluster", s.cfg.Expect)
	}
	s.peers = peers
	if err := s.startLocked(); err != nil {
		return fmt.Errorf("raftstore: %w", err)
	}
	return nil
}

func (s *Store) startLocked() error {
	logger := libraryLogger(s.log.Logger)
	s.table.SetSource(consistency.SourceDisk)
	if err := s.restoreState(); err != nil {
		return err
	}
	s.table.SetSource(consistency.SourceCatchUp) // until awaitReady ends
	s.fsm.failed, s.fsm.witness, s.fsm.audited = s.fail, s.witness, s.logLine
	if list, err := listSnapshots(s.cfg.Dir); err == nil && len(list) > 0 {
		s.metrics.snapshotTime.Set(float64(list[0].takenMs) / 1000)
	}
	if err := s.resetTerm(); err != nil {
		return err
	}
	conf := raft.DefaultConfig()
	conf.LocalID = s.id
	conf.Logger = logger
	conf.HeartbeatTimeout = s.cfg.HeartbeatTimeout
	conf.ElectionTimeout = s.cfg.HeartbeatTimeout
	conf.LeaderLeaseTimeout = s.cfg.leaseTimeout()
	conf.CommitTimeout = s.cfg.HeartbeatTimeout / 2 // the pipeline sends the commit index earlier
	conf.MaxAppendEntries = maxAppendEntries
	conf.SnapshotThreshold = math.MaxUint64 // compact does it
	conf.TrailingLogs = 1                   // logStore keeps more, by bytes
	conf.ShutdownOnRemove = false
	conf.NoLegacyTelemetry = true
	conf.NoSnapshotRestoreOnStart = true // recovery has restored it

	s.transport = newPeerTransport(s, s.cfg.Transport)
	if s.streams != nil {
		s.transport.Transport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: s.streams, MaxPool: transportPool, Timeout: transportTimeout,
			MaxRPCsInFlight: maxUnderWay,
			Logger:          logger, MsgpackUseNewTimeFormat: true,
		})
	}
	if s.cfg.Expect == 1 && s.peers == nil {
		if err := s.bootstrapAlone(conf); err != nil {
			return errors.Join(err, s.transport.Close())
		}
	}
	s.logs.stopCh = s.stopCh
	node, err := raft.NewRaft(conf, s.fsm, libraryLog{s.logs, s}, s.logs, s.snapshots, s.transport)
	if err != nil {
		return errors.Join(err, s.transport.Close())
	}
	s.raft, s.blank = node, node.LastIndex() == 0
	s.running.Store(node)
	s.leaderlessSince = time.Now()
	s.batcher.apply = node.Apply
	s.log.Info("raft started", "id", s.id, "addr", s.Addr(), "index", s.fsm.index.load())

	observationCh := make(chan raft.Observation, 16)
	node.RegisterObserver(raft.NewObserver(observationCh, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.RaftState, raft.LeaderObservation, raft.PeerObservation:
			return true
		}
		return false
	}))
	s.callers.Go(s.batcher.run)
	s.callers.Go(s.manage)
	s.callers.Go(s.verified.run)
	s.wg.Go(s.asked.run)
	s.wg.Go(func() { s.transport.inbox.run(s.transport.Transport.Consumer(), node.CurrentTerm) })
	s.wg.Go(func() { s.watch(observationCh) })
	s.wg.Go(s.awaitReady)
	s.wg.Go(s.compact)
	s.wg.Go(s.watchDisk)
	if s.streams != nil && s.peers != nil {
		s.wg.Go(s.watchLeader)
	}
	return nil
}

// bootstrapAlone makes a standalone node the only voter, unless it has data.
func (s *Store) bootstrapAlone(conf *raft.Config) error {
	if empty, err := s.empty(); err != nil || !empty {
		return err
	}
	if err := s.cfg.Network.Join(newUUID()); err != nil {
		return err
	}
	self := configured(raft.Voter, string(s.id), endpoint{s.cfg.Node, s.Addr()})
	return raft.BootstrapCluster(conf, s.logs, s.logs, s.snapshots, s.transport, raft.Configuration{Servers: []raft.Server{self}})
}

// Close transfers leadership if this node leads, and stops the store. Waiting writes fail
// with ErrClosed; writes that are already in a log entry are finished first. Close
// returns after three times closeTimeout at the latest, with an error if something did not
// end. It is idempotent.
func (s *Store) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.close() })
	return s.closeErr
}

func (s *Store) close() error {
	s.mu.Lock()
	s.closing = true
	node := s.raft
	s.mu.Unlock()
	if err := s.StepDown(); err != nil {
		problem.Passing(s.log, "leadership was not transferred", "err", err)
	}
	s.cancel()
	close(s.batcher.stopCh)
	var err error
	if node != nil {
		err = s.stop(node)
	}
	close(s.batcher.goneCh)
	if err != nil { // something still uses the files
		return err
	}
	return s.release()
}

// stop ends Raft and the goroutines of the store.
func (s *Store) stop(node *raft.Raft) error {
	within(closeTimeout, s.callers.Wait) // after its shutdown Raft may never answer them
	stopped := node.Shutdown()
	if s.streams != nil { // Raft waits for answers, and a frozen peer sends none
		s.streams.abort()
	}
	var err error
	if !within(closeTimeout, func() { err = stopped.Error() }) {
		return fmt.Errorf("raftstore: raft did not stop within %s", closeTimeout)
	}
	if err != nil || !within(closeTimeout, func() { s.callers.Wait(); s.wg.Wait() }) {
		return errors.Join(errors.New("raftstore: writes in progress did not end"), err)
	}
	return nil
}

// within runs fn and returns whether it ended in time. Otherwise the goroutine of fn
// continues.
func within(limit time.Duration, fn func()) bool {
	doneCh := make(chan struct{})
	go func() {
		defer close(doneCh)
		fn()
	}()
	select {
	case <-doneCh:
		return true
	case <-time.After(limit):
		return false
	}
}

// release closes the files, the listener and the metrics that New has opened.
func (s *Store) release() error {
	var errs []error
	s.cancel()
	if s.cfg.Metrics != nil {
		s.cfg.Metrics.Unregister(s.metrics)
	}
	if s.streams != nil {
		if err := s.streams.Close(); !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	if s.logs != nil {
		errs = append(errs, s.logs.Close(), s.witness.close())
	}
	return errors.Join(errs...)
}

// Publish implements [consistency.Store].
func (s *Store) Publish(ctx context.Context, p consistency.Publication) error {
	return s.encodeAndWrite(ctx, func() ([]byte, error) { return AuditedPublish(ctx, s.cfg.Node, p) })
}

// Update implements [consistency.Persistent].
func (s *Store) Update(ctx context.Context, u consistency.Update) error {
	return s.encodeAndWrite(ctx, func() ([]byte, error) { return AuditedUpdate(ctx, s.cfg.Node, u) })
}

func (s *Store) encodeAndWrite(ctx context.Context, encode func() ([]byte, error)) error {
	operation, err := encode()
	if err == nil {
		_, err = s.Write(ctx, operation, "")
	}
	return err
}

// Write writes an encoded operation if this node leads, and retries while the leader has
// certainly not accepted it. It returns the index of the log entry, and blocks and fails as
// the methods of [consistency.Persistent] do. request identifies the operation among
// those of all nodes and stays the same when it is retried: it is applied once, and each
// attempt returns the same index, for some minutes (see doc.go). With an empty request each
// attempt is applied.
//
// An operation that a member of the cluster cannot read is refused with ErrNotReady: in the
// log it would stop that node. One whose [consistency.Basis] is outdated is refused with ErrConflict.
func (s *Store) Write(ctx context.Context, operation []byte, request string) (index uint64, err error) {
	begin := time.Now()
	index, err = s.tryWrite(ctx, operation, request)
	var redirect *consistency.RedirectError
	outcome := "failed"
	switch {
	case err == nil:
		outcome = "ok"
		s.metrics.write.Observe(time.Since(begin).Seconds())
	case errors.As(err, &redirect):
		outcome = "redirected"
	case errors.Is(err, errOutdatedBasis):
		outcome = "redirected" // the caller decides again
	case errors.Is(err, consistency.ErrNoLeader):
		outcome = "no_leader"
	case errors.Is(err, consistency.ErrReadOnly):
		outcome = "read_only"
	case errors.Is(err, consistency.ErrUnknownOutcome):
		outcome = "unknown"
	}
	s.metrics.writes.WithLabelValues(outcome).Inc()
	return index, err
}

// refusal matches a sentinel error with errors.Is, but leaves out its text.
type refusal struct {
	kind error
	text string
}

func (r refusal) Error() string { return r.text }
func (r refusal) Unwrap() error { return r.kind }

// checkMembers returns an error that names a member of the cluster that cannot read a
// format. It accepts a format that the log contains already. See doc.go.
func (s *Store) checkMembers(format uint32) error {
	if format <= max(1, s.fsm.format.Load()) {
		return nil
	}
	view := s.view()
	for _, server := range s.servers() {
		id := string(server.ID)
		if reads := cmp.Or(view.formats[id], oldestMemberFormat); reads < format {
			return refusal{consistency.ErrNotReady, fmt.Sprintf("node %s cannot read this write, upgrade the node first, or remove it: "+
				"it reads formats up to %d, the write has format %d", cmp.Or(view.name(id), id), reads, format)}
		}
	}
	return nil
}

func (s *Store) tryWrite(ctx context.Context, operation []byte, request string) (index uint64, err error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	if err := s.fsm.failure(); err != nil {
		return 0, fmt.Errorf("%w: %w", consistency.ErrNotReady, err)
	}
	if deadline, ok := ctx.Deadline(); !ok || time.Until(deadline) > s.cfg.WriteTimeout {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.cfg.WriteTimeout)
		defer cancel()
	}
	for {
		if err := s.awaitLeader(ctx, true); err != nil {
			return 0, err
		}
		format, err := formatOf(operation)
		if err != nil {
			return 0, fmt.Errorf("%w: node %s cannot read this write, upgrade the node first: %w", consistency.ErrNotReady, s.cfg.Node, err)
		}
		if err := s.checkMembers(format); err != nil {
			return 0, err
		}
		written := operation
		if raised, ok := withAudit(operation); ok && format < auditFormat {
			written = raised
		}
		if err = s.checkBasis(ctx, request); err == nil {
			index, err = s.submitInOrder(ctx, marked(written, request))
		}
		if !errors.Is(err, errNotAccepted) {
			return index, err
		}
		select {
		case <-time.After(retryDelay):
		case <-ctx.Done():
			return 0, fmt.Errorf("%w: %w", consistency.ErrNoLeader, err)
		}
	}
}

// Published implements [consistency.Store].
func (s *Store) Published(svc naming.ServiceKey, publisher string) []*naming.Registration {
	return s.table.Published(svc, publisher)
}

// Service implements [consistency.Store].
func (s *Store) Service(svc naming.ServiceKey) (naming.Service, bool) { return s.table.Service(svc) }

// ServiceAt implements [consistency.Store].
func (s *Store) ServiceAt(svc naming.ServiceKey, k naming.InstanceKey) (naming.Service, bool) {
	return s.table.ServiceAt(svc, k)
}

// AtAddress implements [consistency.Store].
func (s *Store) AtAddress(svc naming.ServiceKey, ip string, port int) []consistency.Datum {
	return s.table.AtAddress(svc, ip, port)
}

// Stat implements [consistency.Store].
func (s *Store) Stat(svc naming.ServiceKey) consistency.Stat { return s.table.Stat(svc) }

// Matching implements [consistency.Store].
func (s *Store) Matching(svc naming.ServiceKey, fits func(*naming.Registration) bool) []consistency.Datum {
	return s.table.Matching(svc, fits)
}

// Usage implements [consistency.Store].
func (s *Store) Usage(namespace string) consistency.Usage { return s.table.Usage(namespace) }

// Services implements [consistency.Store].
func (s *Store) Services(namespace string) []naming.ServiceKey { return s.table.Services(namespace) }

// Record implements [consistency.Persistent].
func (s *Store) Record(k consistency.RecordKey) consistency.Record { return s.table.Record(k) }

// Records implements [consistency.Persistent].
func (s *Store) Records(svc naming.ServiceKey, collection string) []consistency.Record {
	return s.table.Records(svc, collection)
}

// Publications implements [consistency.Store].
func (s *Store) Publications(svc naming.ServiceKey) []consistency.Publication {
	return s.table.Publications(svc)
}

// Watch implements [consistency.Store].
func (s *Store) Watch(fn func(consistency.Change)) { s.table.Watch(fn) }

// Listen implements [consistency.Store].
func (s *Store) Listen(fn func(consistency.ServiceChanged)) { s.table.Listen(fn) }

// Counts returns the number of services and of published instances.
func (s *Store) Counts() (services, instances int) { return s.table.Counts() }
