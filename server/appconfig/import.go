package appconfig

import (
	"context"
	"errors"
	"fmt"

	"rollcall/naming"
)

// Item is one configuration of an import.
type Item struct {
	Key naming.ServiceKey
	// Edit is that of [Store.Edit]. It runs for the check and again for the write, so that contents need
	// not stay in memory, and concurrently with that of other items.
	Edit func(*Config) error
	// Bytes is the size of the content, if it is known. Fewer large items than small ones run at a time.
	Bytes int
}

// importBytes bounds the contents on which the imports of a node work at a time.
const importBytes = 4 * MaxContent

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
}

// Import checks all items, the limit included, and only then writes them. It returns an outcome for each
// item, in their order. After an error of the check nothing is written, and each faulty item has its
// error. After a failed write, the outcomes say which items are written.
func (s *Store) Import(ctx context.Context, items []Item, policy Policy, w Write) ([]Outcome, error) {
	if policy != Overwrite {
		w.IfNumber = new(int64)
	}
	outcomes, err := s.plan(ctx, items, policy, w)
	if w.DryRun && err == nil {
		return outcomes, nil
	}
	for n, o := range outcomes {
		if o.Changed {
			outcomes[n] = Outcome{Effect: EffectUnwritten}
		}
	}
	if err != nil {
		return outcomes, err
	}
	return outcomes, each(ctx, len(items), func(n int) error {
		if outcomes[n].Effect != EffectUnwritten {
			return nil
		}
		outcomes[n] = s.importItem(ctx, items[n], w)
		return outcomes[n].failure(items[n].Key)
	})
}

// plan is the dry run of an import.
func (s *Store) plan(ctx context.Context, items []Item, policy Policy, w Write) ([]Outcome, error) {
	outcomes := make([]Outcome, len(items))
	for n := range outcomes {
		outcomes[n].Effect = EffectUnwritten
	}
	w.DryRun = true
	err := each(ctx, len(items), func(n int) error {
		outcomes[n] = s.importItem(ctx, items[n], w)
		if _, faulty := errors.AsType[*naming.InvalidError](outcomes[n].Err); faulty {
			return nil // go on, to name all
		}
		return outcomes[n].failure(items[n].Key)
	})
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

func (s *Store) importItem(ctx context.Context, item Item, w Write) Outcome {
	size := int64(min(item.Bytes, importBytes))
	if err := s.importing.Acquire(ctx, size); err != nil {
		return Outcome{Effect: EffectFailed, Err: err}
	}
	defer s.importing.Release(size)
	result, err := s.Edit(ctx, item.Key, w, item.Edit)
	switch {
	case errors.Is(err, ErrChanged):
		return Outcome{Effect: EffectSkipped}
	case err != nil:
		return Outcome{Effect: EffectFailed, Err: err}
	}
	o := Outcome{Result: result, Effect: EffectUnchanged}
	if o.Version = o.Version.described(); o.Changed {
		o.Effect = Effect(o.Version.Action)
	}
	return o
}

func (o Outcome) failure(k naming.ServiceKey) error {
	if o.Err == nil {
		return nil
	}
	return fmt.Errorf("%s/%s: %w", naming.Clip(k.Group), naming.Clip(k.Name), o.Err)
}
