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

// follower counts consistent reads.
type follower struct {
	*storetest.Fake
	waits int
}

func (f *follower) WaitConsistent(ctx context.Context) error {
	f.waits++
	return f.Fake.WaitConsistent(ctx)
}

func named(name string) consistency.Update {
	return consistency.Update{RecordKey: consistency.RecordKey{Collection: "c", Name: name}, Value: []byte("{}")}
}

func TestDecide_HasTheResultOfAConsistentRead(t *testing.T) {
	ctx := t.Context()
	errLocked := errors.New("locked")
	scope := consistency.ServiceScope(naming.ServiceKey{Name: "s"})
	locked := func(r *consistency.Router) bool { return r.Record(named("lock").RecordKey).Version != 0 }
	check := func(r *consistency.Router) error {
		if locked(r) {
			return errLocked
		}
		return nil
	}
	for name, c := range map[string]struct {
		decide      func(*consistency.Router, *consistency.Tx) error
		waits, runs int // at a node that has all writes
	}{
		"one write": {runs: 1, decide: func(r *consistency.Router, tx *consistency.Tx) error {
			if err := check(r); err != nil {
				return err
			}
			return tx.Update(ctx, named("a"))
		}},
		"no write": {waits: 1, runs: 1, decide: func(r *consistency.Router, _ *consistency.Tx) error { return check(r) }},
		"errors of writes are ignored": {runs: 1, decide: func(r *consistency.Router, tx *consistency.Tx) error {
			if !locked(r) {
				_ = tx.Update(ctx, named("a"))
				_ = tx.Update(ctx, named("b"))
			}
			return check(r)
		}},
		"a conditional write": {runs: 1, decide: func(r *consistency.Router, tx *consistency.Tx) error {
			if err := check(r); err != nil {
				return err
			}
			return tx.UntilUnchanged(ctx, scope, func(tx *consistency.Tx) error { return tx.Update(ctx, named("a")) })
		}},
		"a wider scope": {waits: 1, runs: 2, decide: func(r *consistency.Router, tx *consistency.Tx) error {
			if err := tx.Include(consistency.Everything); err != nil {
				return err
			}
			if err := check(r); err != nil {
				return err
			}
			return tx.Update(ctx, named("a"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			run := func(f *follower) (runs int, err error) {
				r := consistency.NewRouter(storetest.NewFake(), f)
				err = r.Decide(t.Context(), scope, func(tx *consistency.Tx) error {
					runs++
					return c.decide(r, tx)
				})
				return runs, err
			}
			current := &follower{Fake: storetest.NewFake()}
			runs, err := run(current)
			require.NoError(t, err)
			require.Equal(t, []int{c.waits, c.runs}, []int{current.waits, runs})

			behind := &follower{Fake: storetest.NewFake()}
			behind.Miss(consistency.Everything, func() { require.NoError(t, behind.Update(ctx, named("lock"))) })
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
	require.ErrorIs(t, r.UntilUnchanged(t.Context(), consistency.Everything, func(tx *consistency.Tx) error {
		runs++
		return tx.Update(t.Context(), named("a"))
	}), consistency.ErrUnknownOutcome)
	require.Equal(t, []int{0, 1}, []int{f.waits, runs})
}

func TestDecide_BesideAnotherOfItsScope_WaitsForAConsistentRead(t *testing.T) {
	f := &follower{Fake: storetest.NewFake()}
	r := consistency.NewRouter(storetest.NewFake(), f)
	write := func(tx *consistency.Tx) error { return tx.Update(t.Context(), named("a")) }
	require.NoError(t, r.Decide(t.Context(), consistency.Everything, func(tx *consistency.Tx) error {
		return errors.Join(r.Decide(t.Context(), consistency.Everything, write), write(tx))
	}))
	require.Equal(t, 1, f.waits)
}

func TestTx_WithAnyContext_IsCheckedByTheLeader(t *testing.T) {
	f := storetest.NewFake()
	f.Miss(consistency.Everything, func() {})
	var results []error
	r := consistency.NewRouter(storetest.NewFake(), f)
	require.NoError(t, r.Decide(t.Context(), consistency.Everything, func(tx *consistency.Tx) error {
		err := tx.Update(context.Background(), named("a")) // it is unrelated to the decision
		results = append(results, err)
		return err
	}))
	require.Equal(t, []error{consistency.ErrConflict, nil}, results)
}
