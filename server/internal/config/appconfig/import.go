package appconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"rollcall/internal/config/contents"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// Item is one configuration of an import.
type Item struct {
	Key naming.ServiceKey
	// Edit is that of [Store.Edit]. It runs for the check and again for the write, so that contents need
	// not stay in memory, and concurrently with that of other items.
	Edit func(*Config) error
	// Bytes is the size of the content, if it is known. Fewer large items than small ones run at a time.
	Bytes int
	// Remove makes the item a removal with its gray releases. It needs no Edit.
	Remove bool
	// Base is that of the item's [Write].
	Base *Base
	// Origin is the number of the previous version that Edit restores; 0: it is none.
	Origin int64
	// Approved publishes a proposed version, in place of Edit and Origin. Remove then only orders the item last.
	Approved *Approved
}

// importBytes bounds the contents on which the imports of a node work at a time.
const importBytes = 4 * contents.MaxSize

// plannedBytes bounds the compressed contents that an import keeps from its plan for its writes.
const plannedBytes = 64 << 20

// Policy says what an import does with a configuration that exists.
type Policy int

// The policies, as in Nacos.
const (
	Abort     Policy = iota // write the items before it, and skip those after it
	Skip                    // leave it as it is
	Overwrite               // replace it
)

// Effect is what an import has done with an item, or in a dry run would do.
type Effect string

// The effects.
const (
	EffectCreated   Effect = "created"
	EffectChanged   Effect = "changed"
	EffectRemoved   Effect = "removed"
	EffectUnchanged Effect = "unchanged"
	EffectSkipped   Effect = "skipped"   // by the policy
	EffectConflict  Effect = "conflict"  // it exists, and has ended an import with [Abort]
	EffectFailed    Effect = "failed"    // see Err
	EffectUnwritten Effect = "unwritten" // because of an error elsewhere
)

// Outcome is the result of one item. Its version has no content.
type Outcome struct {
	Result
	Effect Effect
	Err    error
	Seen   Seen
}

// Refused reports whether the item itself is the cause of its error.
func (o Outcome) Refused() bool {
	_, invalid := errors.AsType[*naming.InvalidError](o.Err)
	_, conflict := errors.AsType[*ConflictError](o.Err)
	return invalid || conflict
}

// Seen is the state of a configuration on which an [Outcome] is based.
type Seen struct {
	Number int64  // of the main content; 0: there is none
	MD5    string // of the main content, because the numbers of a legacy record repeat
	// For a removal: the number of gray releases, and the highest number of a live version.
	Releases int
	Newest   int64
}

// Import checks all items, the limit included, and only then writes them, the removals last. It returns an
// outcome for each item, in their order. After an error of the check nothing is written, and each faulty item
// has its error. After a failed write, the outcomes say which items are written.
func (s *Store) Import(ctx context.Context, items []Item, policy Policy, w Write) ([]Outcome, error) {
	tx, err := s.records.Current(ctx)
	if err != nil {
		return unwritten(len(items)), err
	}
	return s.ImportIf(ctx, tx, items, policy, w, nil)
}

func unwritten(count int) []Outcome {
	return slices.Repeat([]Outcome{{Effect: EffectUnwritten}}, count)
}

// ImportIf is [Store.Import] that passes the outcomes of a successful check to approve, unless that is nil. It returns
// them with an error of approve, and writes nothing then. Otherwise an item fails with [ErrChanged] if its configuration
// is no longer as the check has seen it.
func (s *Store) ImportIf(
	ctx context.Context, tx *consistency.Tx, items []Item, policy Policy, w Write, approve func([]Outcome) error,
) ([]Outcome, error) {
	if err := tx.Include(consistency.Everything); err != nil {
		return unwritten(len(items)), err
	}
	s.catchUp()
	if policy != Overwrite {
		w.IfNumber = new(int64)
	}
	work := make([]contentWork, len(items))
	outcomes, err := s.plan(ctx, tx, items, work, policy, w)
	staged := stagedKeys(items, outcomes)
	if err == nil && len(staged) > 0 {
		err = w.Rollout.Plan(ctx, staged, w)
	}
	if err == nil && approve != nil {
		if err := approve(outcomes); err != nil {
			return outcomes, err
		}
	}
	if w.dry() && err == nil {
		return outcomes, nil
	}
	if n := slices.IndexFunc(outcomes, func(o Outcome) bool { return o.NeedsApproval }); n >= 0 && err == nil {
		err = s.approvalRequired(items[n].Key)
	}
	for n, o := range outcomes {
		if o.Changed {
			outcomes[n] = Outcome{Effect: EffectUnwritten, Seen: o.Seen}
			if w.Batch.ID != "" {
				w.Batch.Size++
			}
		}
	}
	if err != nil {
		return outcomes, err
	}
	p := planned{items: items, work: work, outcomes: outcomes, exact: approve != nil || w.Rollout != nil}
	if len(staged) == 0 {
		return outcomes, s.writePlanned(ctx, tx, p, w)
	}
	stage, err := w.Rollout.Begin(ctx)
	if err != nil {
		return outcomes, err
	}
	w.stage = &stage
	if err = s.writePlanned(ctx, tx, p, w); err != nil {
		w.Rollout.Abort(ctx)
	}
	return outcomes, err
}

// planned is an import that has passed its check.
type planned struct {
	items    []Item
	work     []contentWork
	outcomes []Outcome
	exact    bool // an item fails unless its configuration is as the check has seen it
}

// writePlanned writes the items whose outcome is [EffectUnwritten], the removals last, and replaces their outcomes.
func (s *Store) writePlanned(ctx context.Context, tx *consistency.Tx, p planned, w Write) error {
	write := func(removals bool) error {
		return each(ctx, len(p.items), func(n int) error {
			if p.outcomes[n].Effect != EffectUnwritten || p.items[n].Remove != removals {
				return nil
			}
			var expected *Seen
			if p.exact {
				expected = new(p.outcomes[n].Seen)
			}
			p.outcomes[n] = s.importItem(ctx, tx, p.items[n], &p.work[n], w, expected)
			p.work[n].packed = nil
			return p.outcomes[n].failure(p.items[n].Key)
		})
	}
	if err := write(false); err != nil {
		return err
	}
	return write(true)
}

// MarkApplied records that an apply has found the live versions of some items equal to its files; see [Base.Source].
func (s *Store) MarkApplied(ctx context.Context, tx *consistency.Tx, items []Item, outcomes []Outcome) error {
	ctx = ownWork(ctx)
	return each(ctx, len(items), func(n int) error {
		found := outcomes[n].Version
		if outcomes[n].Effect != EffectUnchanged || found == nil {
			return nil
		}
		source := items[n].Base.Source
		if found.Batch.IsApply() && found.Batch.Source == source {
			return nil
		}
		return s.exclusively(ctx, tx, items[n].Key, func(tx *consistency.Tx, c *snapshot) error {
			if c.isApplied(found, source) || c.appliedBy(source) > found.Number || c.Last < found.Number {
				return nil
			}
			ring, err := s.makeKey(ctx, tx)
			switch {
			case err != nil:
				return err
			case c.legacy:
				return cmp.Or(s.convert(ctx, tx, c, ring), consistency.ErrConflict) // and start again
			}
			h := *c.head
			h.markApplied(source, found.Number)
			u := ring.sealHead(c.record.RecordKey, &h)
			u.With = []consistency.Update{ring.Unchanged()}
			return s.update(ctx, tx, c, u)
		})
	})
}

// plan is the dry run of an import.
func (s *Store) plan(
	ctx context.Context, tx *consistency.Tx, items []Item, work []contentWork, policy Policy, w Write,
) ([]Outcome, error) {
	outcomes := unwritten(len(items))
	var space atomic.Int64
	if !w.dry() {
		space.Store(plannedBytes)
	}
	w.DryRun = true
	err := each(ctx, len(items), func(n int) error {
		outcomes[n] = s.importItem(ctx, tx, items[n], &work[n], w, nil)
		if space.Add(-int64(cap(work[n].packed))) < 0 {
			work[n].packed = nil
		}
		if outcomes[n].Refused() {
			return nil // go on, to name all
		}
		return outcomes[n].failure(items[n].Key)
	})
	if err == nil {
		err = s.refuseWithdrawn(items, outcomes, w)
	}
	var total growth
	aborted, seen := false, make(map[naming.ServiceKey]bool, len(items))
	for n, item := range items {
		o := &outcomes[n]
		switch {
		case seen[item.Key]:
			*o = Outcome{Effect: EffectFailed, Err: invalid("dataId", "the import has this configuration twice: remove one of them")}
		case o.Err != nil:
		case aborted:
			*o = Outcome{Effect: EffectSkipped}
		case o.Effect == EffectSkipped && policy == Abort:
			o.Effect, aborted = EffectConflict, true
		}
		seen[item.Key], total = true, growth{total.live + o.growth.live, total.kept + o.growth.kept}
		if err == nil {
			err = o.failure(item.Key)
		}
	}
	if err != nil {
		return outcomes, err
	}
	return outcomes, s.admit(total)
}

// importItem writes an item. With expected, it fails unless the configuration is in that state.
func (s *Store) importItem(
	ctx context.Context, tx *consistency.Tx, item Item, work *contentWork, w Write, expected *Seen,
) Outcome {
	w.Base = item.Base
	if item.Remove && item.Approved == nil {
		return s.removeItem(ctx, tx, item.Key, w, expected)
	}
	size := int64(min(item.Bytes, importBytes))
	if err := s.importing.Acquire(ctx, size); err != nil {
		return Outcome{Effect: EffectFailed, Err: err}
	}
	defer s.importing.Release(size)
	w.work, w.origin = work, item.Origin
	if item.Approved != nil {
		return s.publishApproved(ctx, tx, item, w)
	}
	if expected != nil {
		w.IfNumber, w.IfMD5 = &expected.Number, expected.MD5
	}
	var seen Seen
	result, err := s.edit(ctx, tx, item.Key, w, func(c *Config) error {
		seen.MD5 = ""
		if c.Content != "" {
			seen.MD5 = gray.SumOf(c.Content).String()
		}
		return item.Edit(c)
	})
	switch {
	case errors.Is(err, ErrChanged) && expected == nil:
		return Outcome{Effect: EffectSkipped}
	case err != nil:
		return Outcome{Effect: EffectFailed, Err: err}
	}
	o := Outcome{Result: result, Effect: EffectUnchanged, Seen: seen}
	o.Version, o.Seen.Number = o.Version.described(), o.Version.Number
	if o.Changed {
		o.Effect = EffectChanged
		o.Seen.Number = o.Version.Previous()
		if o.Seen.Number == 0 {
			o.Effect = EffectCreated
		}
	}
	return o
}

// removeItem is [Store.importItem] for a removal. A configuration that does not exist is unchanged.
func (s *Store) removeItem(
	ctx context.Context, tx *consistency.Tx, k naming.ServiceKey, w Write, expected *Seen,
) Outcome {
	o := Outcome{Effect: EffectUnchanged}
	w.removes = true
	w.IfNumber = nil // a policy applies only to contents
	result, err := s.change(ctx, tx, k, w, func(c *snapshot, main *Version) (*Version, error) {
		if len(c.Live) == 0 {
			return nil, nil
		}
		o.Seen = Seen{Releases: len(c.releases())}
		if main != nil {
			o.Seen.Number, o.Seen.MD5 = main.Number, main.MD5()
		}
		for _, l := range c.Live {
			o.Seen.Newest = max(o.Seen.Newest, l.Number)
		}
		if expected != nil && o.Seen != *expected {
			return nil, ErrChanged
		}
		o.Effect, o.Changed = EffectRemoved, true
		return &Version{Action: Removed}, nil
	})
	if err != nil {
		return Outcome{Effect: EffectFailed, Err: err}
	}
	o.releases, o.NeedsApproval, o.Discarded = result.releases, result.NeedsApproval, result.Discarded
	return o
}

func (o Outcome) failure(k naming.ServiceKey) error {
	if o.Err == nil {
		return nil
	}
	return &itemError{k, o.Err}
}

// itemError is the failure of one configuration of an import.
type itemError struct {
	key   naming.ServiceKey
	cause error
}

func (e *itemError) Error() string { return e.text(e.cause.Error()) }

func (e *itemError) Unwrap() error { return e.cause }

func (e *itemError) text(cause string) string {
	return fmt.Sprintf("%s/%s: %s", naming.Clip(e.key.Group), naming.Clip(e.key.Name), cause)
}
