package consistency

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

var errWiderScope = fmt.Errorf("%w: a decision reads data outside its scope", ErrConflict)

// Tx writes persistent data for one run of a decision; see [Router.Decide]. A function that takes a Tx is part of its
// caller's decision. Each write is applied on its own: nothing is rolled back if a later one fails.
//
// A Tx is tentative until its first write has been accepted, because this node may have read outdated data. If that
// write fails, all later ones fail too. Safe for concurrent use.
type Tx struct {
	store   Persistent
	basis   Basis
	current atomic.Bool // it has read every write that was acknowledged before the decision
	waited  atomic.Bool // it has made a consistent read

	begun   atomic.Bool   // its first write
	firstCh chan struct{} // closed when that has ended; further writes wait for it
	refusal error         // of that write
}

func newTentative(store Persistent, scope Scope) *Tx {
	return &Tx{store: store, basis: Basis{scope, store.AppliedIndex()}, firstCh: make(chan struct{})}
}

// Tentative reports whether the decision may be reading outdated data. It must then keep nothing of that for its next
// run.
func (tx *Tx) Tentative() bool { return !tx.current.Load() }

// Publish publishes persistent instances; see [Store.Publish].
func (tx *Tx) Publish(ctx context.Context, p Publication) error {
	return tx.write(ctx, func(ctx context.Context) error { return tx.store.Publish(ctx, p) })
}

// Update changes a record; see [Persistent].
func (tx *Tx) Update(ctx context.Context, u Update) error {
	return tx.write(ctx, func(ctx context.Context) error { return tx.store.Update(ctx, u) })
}

// Set sets the fields of a record that v has in JSON; see [Update].
func (tx *Tx) Set(ctx context.Context, k RecordKey, ifVersion *uint64, v any) error {
	fields, err := Fields(v)
	if err != nil {
		return err
	}
	return tx.Update(ctx, Update{RecordKey: k, Set: fields, IfVersion: ifVersion})
}

// WaitConsistent is [Router.WaitConsistent], which the decision then need not repeat.
func (tx *Tx) WaitConsistent(ctx context.Context) error {
	if err := tx.store.WaitConsistent(ctx); err != nil {
		return err
	}
	tx.waited.Store(true)
	return nil
}

// Include makes the data of a scope a part of the decision; call it before reading that data. If the decision began
// with another scope, the error is an [ErrConflict], and [Router.Decide] runs it again after a consistent read.
func (tx *Tx) Include(scope Scope) error {
	if tx.basis.Scope == Everything || tx.basis.Scope == scope {
		return nil
	}
	// This takes the place of the first write, unless another goroutine is making that one.
	tx.first(func() error { return errWiderScope })
	if tx.Tentative() {
		return errWiderScope
	}
	return nil
}

// UntilUnchanged includes a scope, and repeats a conditional write until no other write came in between.
func (tx *Tx) UntilUnchanged(ctx context.Context, scope Scope, write func(*Tx) error) error {
	if err := tx.Include(scope); err != nil {
		return err
	}
	for {
		err := write(tx)
		if !errors.Is(err, ErrConflict) {
			return err
		}
		if tx.Tentative() { // the whole decision runs again
			return err
		}
		if err := tx.WaitConsistent(ctx); err != nil {
			return err
		}
	}
}

func (tx *Tx) write(ctx context.Context, write func(context.Context) error) error {
	if !tx.Tentative() {
		return write(ctx)
	}
	isFirst := tx.first(func() error { return write(WithBasis(ctx, tx.basis)) })
	if isFirst || tx.refusal != nil {
		return tx.refusal
	}
	return write(ctx)
}

// first makes the first write of a tentative Tx and returns true. If there is one already, it waits for its end.
func (tx *Tx) first(write func() error) bool {
	if tx.begun.Swap(true) {
		<-tx.firstCh
		return false
	}
	defer close(tx.firstCh)
	tx.refusal = write()
	tx.current.Store(tx.refusal == nil) // this node has applied the write, and so all earlier ones
	return true
}

// settles reports whether the result of an ended run is that of the decision.
func (tx *Tx) settles(result error) bool {
	failed := tx.refusal != nil && !errors.Is(tx.refusal, ErrConflict) && errors.Is(result, tx.refusal)
	return tx.current.Load() || failed
}
