package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"rollcall/consistency"
	"rollcall/internal/problem"
)

// fsm is the state machine that Raft applies committed entries to. One goroutine of the
// library calls Apply, Snapshot and Restore, and is the only writer of the table.
type fsm struct {
	table   *consistency.DataStore
	index   progress // the last command that was applied or restored
	trail   trail
	order   *order
	changes lastChanges
	cluster atomic.Pointer[string]
	format  atomic.Uint32                 // the newest one among the operations that were applied
	staged  atomic.Pointer[stagedRestore] // nil unless the last operation was a part of an incomplete restore

	endingLoss atomic.Bool // listeners are being told of data that replaces lost data; see [Store.AwaitsRestore]

	servers atomic.Pointer[configuration] // the last one that was applied since the start, or nil

	// mu is held while an entry or a snapshot is applied, including the listeners of the table,
	// so that an image is consistent.
	mu       sync.Mutex
	timeMs   uint64 // the largest time in any command
	requests requests

	growth growth
	fullCh chan struct{} // of capacity 1; gets a value when a snapshot is due

	// fault is the error after which nothing is applied, or nil. failed is called with it once,
	// and may be nil.
	fault  atomic.Pointer[error]
	failed func(error)

	watch   *stopwatch       // of Apply, may be nil
	witness *witness         // may be nil
	metrics *metrics         // may be nil
	noticed func()           // called when the configuration or the name of the nodes changed; may be nil
	audited func(*AuditLine) // called for each new line; may be nil
}

// result is the result of one operation.
type result struct {
	index uint64 // of the log entry that it is in, or was when it is a repetition
	err   error
}

func newFSM(table *consistency.DataStore, limit int64) *fsm {
	f := &fsm{table: table, growth: growth{limit: limit}, fullCh: make(chan struct{}, 1), requests: newRequests(), order: newOrder()}
	f.index.init()
	f.cluster.Store(new(string))
	return f
}

// Apply applies one log entry and returns the result of each operation in it, as []result.
// It skips an entry that was applied before the library started, because readers would see
// an older state for a moment. If it cannot read an entry it returns an error, and the same
// error for all later entries: the store must be closed then.
func (f *fsm) Apply(entry *raft.Log) any {
	if entry.Index <= f.index.load() {
		return []result(nil)
	}
	if err := f.failure(); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	results, err := f.apply(entry)
	if err != nil {
		return f.fail(fmt.Errorf("log entry %d of term %d cannot be applied: %w; to go on without it would make this node "+
			"differ from the others: if a newer version of the program has written it, start that version; else the log is "+
			"damaged: restore a backup into an empty data directory", entry.Index, entry.Term, err))
	}
	return results
}

// fail stops the FSM: entries after the fault must not be applied.
func (f *fsm) fail(err error) error {
	f.fault.Store(&err)
	if f.failed != nil {
		f.failed(err)
	}
	return err
}

// failure returns the error that stopped the FSM, or nil.
func (f *fsm) failure() error { return pointed(f.fault.Load()) }

func (f *fsm) apply(entry *raft.Log) ([]result, error) {
	command, err := decodeCommand(entry.Data)
	if err != nil {
		return nil, err
	}
	if !command.restores() { // a large restore takes long on every node, so another leader would not help
		defer f.watch.start("applying a log entry")()
	}
	f.timeMs = max(f.timeMs, command.timeMs)
	f.requests.expire(f.timeMs)
	results := make([]result, len(command.operations))
	for n, op := range command.operations {
		f.format.Store(max(f.format.Load(), op.format))
		if _, part := op.change.(*restorePart); !part {
			f.staged.Store(nil)
		}
		v := versionAt(entry.Index, n)
		results[n].index = entry.Index
		if len(op.request) > 0 {
			if version, ok := f.requests.find(op.request); ok {
				results[n].index = version >> positionBits
				continue
			}
		}
		f.changes.note(op.change, entry.Index)
		results[n].err = f.applyAudited(op, v)
		if results[n].err == nil && len(op.request) > 0 {
			f.requests.add(op.request, f.timeMs, v.Time)
		}
	}
	f.witness.record(entry.Index) // before a client can learn of the entry
	f.index.advance(entry.Index)
	if f.metrics != nil {
		f.metrics.applied.Add(float64(len(results)))
		f.metrics.batch.Observe(float64(len(results)))
	}
	f.growth.add(len(entry.Data), len(results))
	if f.growth.due() && f.staged.Load() == nil {
		wake(f.fullCh)
	}
	return results, nil
}

// change applies the change of an operation. It depends on the state and its arguments
// alone, so every node has the same result, errors included.
func (f *fsm) change(change any, v consistency.Version) error {
	switch c := change.(type) {
	case consistency.Publication:
		f.order.admit(f.order.positionOf(c)) // for a later term as the leader
		f.table.Publish(c, v)
	case consistency.Update:
		return f.table.Update(c, v.Time)
	case *HealthOp:
		setHealth(f.table, c, v)
	case clusterID:
		f.setCluster(string(c))
	case *restorePart:
		return f.restore(c, v)
	}
	return nil
}

// setCluster sets the cluster id unless there is one.
func (f *fsm) setCluster(id string) {
	if *f.cluster.Load() == "" {
		f.cluster.Store(&id)
		f.notice()
	}
}

func (f *fsm) notice() {
	if f.noticed != nil {
		f.noticed()
	}
}

// StoreConfiguration implements raft.ConfigurationStore. Without it the library does not
// count a configuration as applied, and takes no snapshot until the next write.
func (f *fsm) StoreConfiguration(index uint64, c raft.Configuration) {
	f.servers.Store(&configuration{c, index})
	f.notice()
}

// Snapshot copies references to all data. Persist writes them while Apply continues.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	if err := f.failure(); err != nil {
		return nil, err
	}
	if f.staged.Load() != nil {
		return nil, errRestoring
	}
	s := &snapshot{image: f.image()}
	f.growth.restart(&s.image)
	select {
	case <-f.fullCh: // from entries that this snapshot covers
	default:
	}
	s.written = func(bytes int64) {
		f.snapshotKept(s.index, bytes)
		if f.metrics != nil {
			f.metrics.snapshots.Inc()
		}
	}
	return s, nil
}

// image returns the present state. Safe for concurrent use.
func (f *fsm) image() image {
	f.mu.Lock()
	defer f.mu.Unlock()
	datums, records := f.table.Datums()
	return image{
		index: f.index.load(), timeMs: f.timeMs, cluster: *f.cluster.Load(),
		requests: f.requests.all(), datums: datums, records: records, lines: f.trail.all(),
	}
}

// Restore replaces the content of the table by a snapshot. A damaged snapshot changes
// nothing.
func (f *fsm) Restore(r io.ReadCloser) error {
	defer func() { _ = r.Close() }()
	if err := f.failure(); err != nil {
		return err
	}
	counted := &countingReader{in: r}
	i, err := readSnapshot(counted)
	if errors.Is(err, errNewer) {
		return f.fail(err)
	}
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.changes.shared.Store(i.index)
	f.replace(i)
	f.trail.replace(i.lines)
	f.staged.Store(nil)
	f.requests.replace(i.requests)
	f.format.Store(max(f.format.Load(), i.format))
	f.timeMs = i.timeMs
	f.cluster.Store(&i.cluster)
	f.growth.restart(i)
	f.index.advance(i.index)
	f.notice()
	f.snapshotKept(i.index, counted.bytes)
	return nil
}

// snapshotKept updates the size and the metrics of the newest snapshot.
func (f *fsm) snapshotKept(index uint64, bytes int64) {
	f.growth.kept.Store(bytes)
	if f.metrics != nil {
		f.metrics.snapshotKept(index, bytes, time.Now())
	}
}

// progress is the applied index. Callers can wait for an index.
type progress struct {
	index   atomic.Uint64
	waiting atomic.Int64

	mu      sync.Mutex
	movedCh chan struct{} // closed and replaced when the index moves while someone waits
}

func (p *progress) init()        { p.movedCh = make(chan struct{}) }
func (p *progress) load() uint64 { return p.index.Load() }

// advance sets the index. It can decrease with a snapshot in which release 7ef36c7 has
// restored a backup.
func (p *progress) advance(index uint64) {
	p.index.Store(index)
	if p.waiting.Load() == 0 {
		return
	}
	p.mu.Lock()
	close(p.movedCh)
	p.movedCh = make(chan struct{})
	p.mu.Unlock()
}

// wait returns when the index is applied, ctx ends, or stopCh is closed.
func (p *progress) wait(ctx context.Context, index uint64, stopCh <-chan struct{}) error {
	if p.index.Load() >= index {
		return nil
	}
	p.waiting.Add(1) // first, so that advance sees it
	defer p.waiting.Add(-1)
	for {
		p.mu.Lock()
		movedCh := p.movedCh
		p.mu.Unlock()
		if p.index.Load() >= index {
			return nil
		}
		select {
		case <-movedCh:
		case <-ctx.Done():
			return ctx.Err()
		case <-stopCh:
			return consistency.ErrClosed
		}
	}
}

// stopwatch detects slow work, also before it ends.
type stopwatch struct {
	log *problem.Reporter

	mu    sync.Mutex
	begun time.Time // zero when nothing runs
	what  string
}

// start records the start of some work. The returned function records its end. A nil
// stopwatch does nothing.
func (w *stopwatch) start(what string) func() {
	if w == nil {
		return func() {}
	}
	begun := time.Now()
	w.mu.Lock()
	w.begun, w.what = begun, what
	w.mu.Unlock()
	return func() {
		w.mu.Lock()
		w.begun = time.Time{}
		w.mu.Unlock()
		if took := time.Since(begun); took >= slowWork {
			problem.Passing(w.log, "raft was slow", "what", what, "took", took)
		}
	}
}

// running returns the start and the name of the current work; the zero time if there is
// none.
func (w *stopwatch) running() (begun time.Time, what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.begun, w.what
}
