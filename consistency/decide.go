package consistency

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

// scopeSlots is the number of decisions that can run without a consistent read at the same time.
const scopeSlots = 1024

var errWiderScope = fmt.Errorf("%w: a decision reads data outside its scope", ErrConflict)

// Decide runs a function that reads the data of a scope and may write. The result is the same as after
// [Router.WaitConsistent], but a write does not pay the round trips of that wait.
//
// The function first runs on the data that this node has. Its first persistent write carries the [Basis], and the leader
// accepts it only if that data was current. If the leader refuses it, or the function writes nothing, Decide waits for a
// consistent read, and runs the function again unless nothing has changed. So the function must pass on its context, and
// must have no other effect before its first write has succeeded. A decision within it becomes part of this one.
func (r *Router) Decide(ctx context.Context, scope Scope, decide func(context.Context) error) error {
	if outer := attemptOf(ctx); outer != nil {
		if !outer.covers(scope) {
			return errWiderScope
		}
		return decide(ctx)
	}
	first := &attempt{basis: Basis{scope, r.persistent.AppliedIndex()}, firstCh: make(chan struct{})}
	ran, err := r.try(ctx, first, decide)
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
	return runCurrent(ctx, decide)
}

// DecideMany is [Router.Decide] for a function that reads much before its first write. It always begins with a
// consistent read, and runs the function once.
func (r *Router) DecideMany(ctx context.Context, decide func(context.Context) error) error {
	if attemptOf(ctx) != nil {
		return r.Decide(ctx, Everything, decide)
	}
	if err := r.WaitConsistent(ctx); err != nil {
		return err
	}
	return runCurrent(ctx, decide)
}

// runCurrent runs the function of a decision after a consistent read.
func runCurrent(ctx context.Context, decide func(context.Context) error) error {
	a := new(attempt)
	a.current.Store(true)
	return a.run(ctx, decide)
}

// try runs the first attempt of a decision, unless another one of its scope is under way. The write of that one would
// make the leader refuse this one, while waiting decisions share one consistent read.
func (r *Router) try(ctx context.Context, a *attempt, decide func(context.Context) error) (ran bool, err error) {
	busy := &r.deciding[a.basis.Scope%scopeSlots]
	if busy.Swap(true) {
		return false, nil
	}
	defer busy.Store(false)
	return true, a.run(ctx, decide)
}

// UntilUnchanged is [Router.Decide] for a conditional write, which it repeats until no other write came in between.
func (r *Router) UntilUnchanged(ctx context.Context, scope Scope, write func(context.Context) error) error {
	return r.Decide(ctx, scope, func(ctx context.Context) error {
		for {
			if err := write(ctx); !errors.Is(err, ErrConflict) || Tentative(ctx) {
				return err
			}
			if err := r.WaitConsistent(ctx); err != nil {
				return err
			}
		}
	})
}

// Tentative reports whether the function of a decision may be reading outdated data. It must then keep nothing of that
// for its next run.
func Tentative(ctx context.Context) bool { return attemptOf(ctx).tentative() }

// attempt is one run of the function of [Router.Decide]. The function may use it from several goroutines.
type attempt struct {
	basis   Basis
	current atomic.Bool // it has read every write that was acknowledged before the decision
	waited  atomic.Bool // it has made a consistent read
	ended   atomic.Bool // a context that outlives the function no longer belongs to it

	begun   atomic.Bool   // its first write
	firstCh chan struct{} // closed when that has ended; further writes wait for it
	refusal error         // of that write
}

type attemptKey struct{}

// attemptOf returns the running attempt of a context, or nil.
func attemptOf(ctx context.Context) *attempt {
	if a, ok := ctx.Value(attemptKey{}).(*attempt); ok && !a.ended.Load() {
		return a
	}
	return nil
}

func (a *attempt) run(ctx context.Context, decide func(context.Context) error) error {
	defer a.ended.Store(true)
	return decide(context.WithValue(ctx, attemptKey{}, a))
}

// tentative reports whether there is an attempt, and it may have read outdated data.
func (a *attempt) tentative() bool { return a != nil && !a.current.Load() }

// covers reports whether the attempt may read a scope. If not, it can no longer succeed.
func (a *attempt) covers(scope Scope) bool {
	if !a.tentative() || a.basis.Scope == Everything || a.basis.Scope == scope {
		return true
	}
	a.first(func() error { return errWiderScope })
	return !a.tentative()
}

// write makes a persistent write. The attempt may be nil. Once its first write has failed, it writes nothing.
func (a *attempt) write(ctx context.Context, write func(context.Context) error) error {
	if !a.tentative() {
		return write(ctx)
	}
	isFirst := a.first(func() error { return write(WithBasis(ctx, a.basis)) })
	if isFirst || a.refusal != nil {
		return a.refusal
	}
	return write(ctx)
}

// first makes the first write of a tentative attempt and returns true. If there is one already, it waits for its end.
func (a *attempt) first(write func() error) bool {
	if a.begun.Swap(true) {
		<-a.firstCh
		return false
	}
	defer close(a.firstCh)
	a.refusal = write()
	a.current.Store(a.refusal == nil) // this node has applied the write, and so all earlier ones
	return true
}

// settles reports whether the result of an ended attempt is that of the decision.
func (a *attempt) settles(result error) bool {
	failed := a.refusal != nil && !errors.Is(a.refusal, ErrConflict) && errors.Is(result, a.refusal)
	return a.current.Load() || failed
}
