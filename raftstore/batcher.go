package raftstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"rollcall/consistency"
)

const (
	maxOperations = 256       // in one log entry
	maxEntryBytes = 128 << 10 // in one log entry, unless one operation is larger alone
	maxWaiting    = 4096      // queued operations; further callers block
	maxUnderWay   = 8         // entries that are not applied yet

	// enqueueTimeout bounds the wait for Raft's main loop to accept an entry. After it
	// nothing was written.
	enqueueTimeout = time.Second
)

// errNotAccepted means that nothing was written. The caller can try again when there is a
// leader.
var errNotAccepted = errors.New("not accepted by the leader")

// batcher collects concurrent operations into one log entry. It sends an
// entry as soon as the previous one is applied, or after overlapAfter, with all operations that
// arrived in the meantime, in their order.
type batcher struct {
	apply func(command []byte, timeout time.Duration) raft.ApplyFuture
	order *order

	overlapAfter time.Duration

	wakeCh  chan struct{} // of capacity 1: an operation is waiting
	aloneCh chan func()   // work that needs the log for itself
	roomCh  chan struct{} // one value for each waiting operation
	stopCh  chan struct{} // closed: accept and send no more operations
	goneCh  chan struct{} // closed: there will be no more results

	underWay errgroup.Group // a goroutine for each entry whose results are missing

	mu      sync.Mutex
	waiting []*write
}

// write is one operation on its way into the log.
type write struct {
	operation []byte
	position  position
	doneCh    chan result // of capacity 1
	taken     bool        // it is in an entry; guarded by batcher.mu
	withdrawn bool        // its caller stopped waiting; guarded by batcher.mu
}

func newBatcher(o *order, overlapAfter time.Duration) *batcher {
	b := &batcher{
		order:        o,
		overlapAfter: overlapAfter,
		wakeCh:       make(chan struct{}, 1),
		aloneCh:      make(chan func()),
		roomCh:       make(chan struct{}, maxWaiting),
		stopCh:       make(chan struct{}),
		goneCh:       make(chan struct{}),
	}
	b.underWay.SetLimit(maxUnderWay)
	return b
}

// submit writes one encoded operation, waits until this node has applied it, and returns
// the index of its log entry. After errNotAccepted, ErrClosed or the error of ctx nothing
// was written; after ErrUnknownOutcome the operation may be written.
func (b *batcher) submit(ctx context.Context, operation []byte) (index uint64, err error) {
	select {
	case <-b.stopCh: // first, because the select below chooses at random
		return 0, consistency.ErrClosed
	default:
	}
	select {
	case b.roomCh <- struct{}{}:
	case <-b.stopCh:
		return 0, consistency.ErrClosed
	case <-ctx.Done():
		return 0, fmt.Errorf("nothing was written, too many writes are waiting: %w", ctx.Err())
	}
	w := &write{operation: operation, position: b.order.positionIn(operation), doneCh: make(chan result, 1)}
	b.mu.Lock()
	b.waiting = append(b.waiting, w)
	b.mu.Unlock()
	select {
	case b.wakeCh <- struct{}{}:
	default:
	}

	select {
	case r := <-w.doneCh:
		return r.index, r.err
	case <-ctx.Done():
		if b.withdraw(w) {
			return 0, fmt.Errorf("nothing was written: %w", ctx.Err())
		}
		return 0, fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, ctx.Err())
	case <-b.stopCh:
	}
	if b.withdraw(w) {
		return 0, consistency.ErrClosed
	}
	select {
	case r := <-w.doneCh:
		return r.index, r.err
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, ctx.Err())
	case <-b.goneCh:
	}
	select {
	case r := <-w.doneCh: // the select above chose at random
		return r.index, r.err
	default:
		return 0, fmt.Errorf("%w: the store is closed", consistency.ErrUnknownOutcome)
	}
}

// withdraw cancels a write. It returns false if the write is already in an entry.
func (b *batcher) withdraw(w *write) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	w.withdrawn = !w.taken
	return w.withdrawn
}

// take removes the writes for the next entry from the queue.
func (b *batcher) take() []*write {
	b.mu.Lock()
	defer b.mu.Unlock()
	var batch []*write
	n, size := 0, 0
	for n < len(b.waiting) && len(batch) < maxOperations {
		w := b.waiting[n]
		if len(batch) > 0 && size+len(w.operation) > maxEntryBytes {
			break
		}
		n++
		<-b.roomCh
		switch {
		case w.withdrawn:
		case !b.order.admit(w.position):
			w.doneCh <- result{err: errOvertaken}
		default:
			w.taken = true
			size += len(w.operation)
			batch = append(batch, w)
		}
	}
	rest := copy(b.waiting, b.waiting[n:])
	clear(b.waiting[rest:])
	b.waiting = b.waiting[:rest]
	return batch
}

// run sends entries to Raft until the batcher is stopped, and waits for the last one.
func (b *batcher) run() {
	defer b.finish()
	for {
		select {
		case <-b.wakeCh:
		case work := <-b.aloneCh:
			b.finish()
			work()
		case <-b.stopCh:
			return
		}
		if b.writeOne() {
			wake(b.wakeCh)
		}
	}
}

// finish waits for the entries that are under way.
func (b *batcher) finish() { _ = b.underWay.Wait() } // their errors go to the callers

// alone runs work between two entries, and returns its error. All operations wait meanwhile. If
// ctx ends after work has begun, the error is ErrUnknownOutcome.
func (b *batcher) alone(ctx context.Context, work func() error) error {
	doneCh := make(chan error, 1)
	select {
	case b.aloneCh <- func() { doneCh <- work() }:
	case <-b.stopCh:
		return consistency.ErrClosed
	case <-ctx.Done():
		return fmt.Errorf("nothing was written: %w", ctx.Err())
	}
	select {
	case err := <-doneCh:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, ctx.Err())
	case <-b.goneCh:
		return fmt.Errorf("%w: the store is closed", consistency.ErrUnknownOutcome)
	}
}

// writeOne writes one entry with the waiting operations. It returns false if there are
// none or the batcher is stopped.
func (b *batcher) writeOne() bool {
	select {
	case <-b.stopCh:
		return false
	default:
	}
	writes := b.take()
	if len(writes) == 0 {
		return false
	}
	operations := make([][]byte, len(writes))
	for n, w := range writes {
		operations[n] = w.operation
	}
	future, answeredCh := b.apply(encodeCommand(operations, time.Now()), enqueueTimeout), make(chan struct{})
	b.underWay.Go(func() error {
		defer close(answeredCh)
		answer(writes, future)
		return nil
	})
	select {
	case <-answeredCh:
	case <-time.After(b.overlapAfter):
	}
	return true
}

// answer waits for an entry and sends the results to the callers.
func answer(writes []*write, future raft.ApplyFuture) {
	err := future.Error()
	if err != nil {
		err = outcome(err)
	} else if fault, ok := future.Response().(error); ok {
		err = fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, fault)
	}
	if err != nil {
		for _, w := range writes {
			w.doneCh <- result{err: err}
		}
		return
	}
	results, ok := future.Response().([]result)
	if !ok || len(results) != len(writes) {
		panic(fmt.Sprintf("log entry %d: %d operations have the results %v", future.Index(), len(writes), future.Response()))
	}
	for n, w := range writes {
		w.doneCh <- results[n]
	}
}

// outcome converts an error of the library.
func outcome(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout):
		return fmt.Errorf("%w: %w", errNotAccepted, err)
	}
	return fmt.Errorf("%w: %w", consistency.ErrUnknownOutcome, err)
}
