package consistency_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/naming"
)

// follower is a store that lacks an acknowledged write until its next consistent read.
type follower struct {
	*storetest.Fake
	missed *consistency.Update
	waits  int
}

func (f *follower) WaitConsistent(ctx context.Context) error {
	f.waits++
	if u := f.missed; u != nil {
		f.missed = nil
		return f.Fake.Update(ctx, *u)
	}
	return nil
}

func (f *follower) Update(ctx context.Context, u consistency.Update) error {
	if _, based := consistency.BasisOf(ctx); based && f.missed != nil {
		return consistency.ErrConflict
	}
	return f.Fake.Update(ctx, u)
}

func named(name string) consistency.Update {
	return consistency.Update{RecordKey: consistency.RecordKey{Collection: "c", Name: name}, Value: []byte("{}")}
}

func TestDecide_HasTheResultOfAConsistentRead(t *testing.T) {
	errLocked := errors.New("locked")
	scope := consistency.ServiceScope(naming.ServiceKey{Name: "s"})
	locked := func(r *consistency.Router) bool { return r.Record(named("lock").RecordKey).Version != 0 }
	check := func(_ context.Context, r *consistency.Router) error {
		if locked(r) {
			return errLocked
		}
		return nil
	}
	for name, c := range map[string]struct {
		decide      func(context.Context, *consistency.Router) error
		waits, runs int // at a node that has all writes
	}{
		"one write": {runs: 1, decide: func(ctx context.Context, r *consistency.Router) error {
			if err := check(ctx, r); err != nil {
				return err
			}
			return r.Update(ctx, named("a"))
		}},
		"no write": {waits: 1, runs: 1, decide: check},
		"errors of writes are ignored": {runs: 1, decide: func(ctx context.Context, r *consistency.Router) error {
			if !locked(r) {
				_, _ = r.Update(ctx, named("a")), r.Update(ctx, named("b"))
			}
			return check(ctx, r)
		}},
		"a decision within": {runs: 1, decide: func(ctx context.Context, r *consistency.Router) error {
			if err := check(ctx, r); err != nil {
				return err
			}
			return r.UntilUnchanged(ctx, scope, func(ctx context.Context) error { return r.Update(ctx, named("a")) })
		}},
		"a wider decision within": {waits: 1, runs: 2, decide: func(ctx context.Context, r *consistency.Router) error {
			if err := r.Decide(ctx, consistency.Everything, func(ctx context.Context) error { return check(ctx, r) }); err != nil {
				return err
			}
			return r.Update(ctx, named("a"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			run := func(f *follower) (runs int, err error) {
				r := consistency.NewRouter(storetest.NewFake(), f)
				err = r.Decide(t.Context(), scope, func(ctx context.Context) error {
					runs++
					return c.decide(ctx, r)
				})
				return runs, err
			}
			current := &follower{Fake: storetest.NewFake()}
			runs, err := run(current)
			require.NoError(t, err)
			require.Equal(t, []int{c.waits, c.runs}, []int{current.waits, runs})

			behind := &follower{Fake: storetest.NewFake(), missed: new(named("lock"))}
			_, err = run(behind)
			require.ErrorIs(t, err, errLocked)
			require.Equal(t, 1, behind.Writes(), "only the one that it had missed")
		})
	}
}

func TestDecide_FailedWrite_IsNotRepeated(t *testing.T) {
	f := &follower{Fake: storetest.NewFake()}
	f.Fail(consistency.ErrUnknownOutcome)
	r, runs := consistency.NewRouter(storetest.NewFake(), f), 0
	require.ErrorIs(t, r.UntilUnchanged(t.Context(), consistency.Everything, func(ctx context.Context) error {
		runs++
		return r.Update(ctx, named("a"))
	}), consistency.ErrUnknownOutcome)
	require.Equal(t, []int{0, 1}, []int{f.waits, runs})
}

func TestDecide_BesideAnotherOfItsScopeOrAfterIt_WaitsForItself(t *testing.T) {
	f := &follower{Fake: storetest.NewFake()}
	r := consistency.NewRouter(storetest.NewFake(), f)
	write := func(ctx context.Context) error { return r.Update(ctx, named("a")) }
	var afterwards func() error
	require.NoError(t, r.Decide(t.Context(), consistency.Everything, func(ctx context.Context) error {
		afterwards = func() error { return r.Decide(ctx, consistency.Everything, func(context.Context) error { return nil }) }
		return errors.Join(r.Decide(t.Context(), consistency.Everything, write), write(ctx))
	}))
	require.Equal(t, 1, f.waits)
	require.NoError(t, afterwards())
	require.Equal(t, 2, f.waits)
}
