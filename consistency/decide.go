package consistency

import (
	"context"
	"errors"
)

// scopeSlots is the number of decisions that can run without a consistent read at the same time.
const scopeSlots = 1024

// Decide runs a function that reads the data of a scope and may write through its [Tx]. The result is the same as after
// [Router.WaitConsistent], but a write does not pay the round trips of that wait.
//
// The function first runs on the data that this node has. Its first write carries the [Basis], and the leader accepts
// it only if that data was current. If the leader refuses it, or the function writes nothing, Decide waits for a
// consistent read, and runs the function again unless nothing has changed. So the function must have no other effect
// before its first write has succeeded.
func (r *Router) Decide(ctx context.Context, scope Scope, decide func(*Tx) error) error {
	first := newTentative(r.persistent, scope)
	ran, err := r.try(first, decide)
	if ran && first.settles(err) {
		return err
	}
	if !first.waited.Load() {
		if err := r.WaitConsistent(ctx); err != nil {
			return err
		}
	}
	wroteNothing := ran && first.refusal == nil && !errors.Is(err, ErrConflict)
	if wroteNothing && r.persistent.AppliedIndex() == first.basis.Index {
		return err
	}
	return decide(r.Direct())
}

// try runs the first attempt of a decision, unless another one of its scope is under way. The write of that one would
// make the leader refuse this one, while waiting decisions share one consistent read.
func (r *Router) try(tx *Tx, decide func(*Tx) error) (ran bool, err error) {
	busy := &r.deciding[tx.basis.Scope%scopeSlots]
	if busy.Swap(true) {
		return false, nil
	}
	defer busy.Store(false)
	return true, decide(tx)
}

// UntilUnchanged is [Router.Decide] for a conditional write, which it repeats until no other write came in between.
func (r *Router) UntilUnchanged(ctx context.Context, scope Scope, write func(*Tx) error) error {
	return r.Decide(ctx, scope, func(tx *Tx) error { return tx.UntilUnchanged(ctx, scope, write) })
}

// Current returns a [Tx] after a consistent read. It replaces [Router.Decide] for a change that reads much before its
// first write, or that must not run twice.
func (r *Router) Current(ctx context.Context) (*Tx, error) {
	if err := r.WaitConsistent(ctx); err != nil {
		return nil, err
	}
	return r.Direct(), nil
}

// Direct returns a [Tx] whose writes are not checked against what this node has read. Use it only for a write that
// depends on no stored data, or that has the versions of all that it depends on as its conditions.
func (r *Router) Direct() *Tx {
	tx := &Tx{store: r.persistent}
	tx.current.Store(true)
	return tx
}
