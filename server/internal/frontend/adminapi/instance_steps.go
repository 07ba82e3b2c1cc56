package adminapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/drain"
	"rollcall/server/internal/service/registry"
)

// stepsTimeout limits all writes of a request, which continue if its caller leaves.
const stepsTimeout = 20 * time.Second

var errSkipped error = &api.Error{
	Code: api.CodeUnavailable, Reason: api.ReasonSkipped,
	Text: "it was not written, because another item has failed", Hint: "repeat the request for the remaining items",
}

// stepWrite is one kind of write for the instances that it applies to.
type stepWrite struct {
	applies func(*stepItem) bool
	write   func(context.Context, *stepItem) error
}

// applySteps checks every step before it writes the first one; see [api.InstanceSteps].
func applySteps(q *request, _ none, asked api.InstanceSteps) (out api.InstanceResults, err error) {
	items, err := q.readSteps(asked.Steps)
	if err != nil {
		return out, err
	}
	err = q.decideSteps(items, func(tx *consistency.Tx) error {
		spares, err := q.checkSteps(items, asked.Force)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(items, (*stepItem).changesDrain) {
			q.Audit()
		}
		return writeSteps(q.Context(), items, q.stepWrites(tx, spares))
	})
	if err != nil {
		return out, err
	}
	after := q.findSteps(items)
	for _, i := range items {
		result := api.InstanceResult{Address: i.name.Address, Cluster: i.name.Cluster, Unchanged: !i.written && i.err == nil}
		result.Instance = cmp.Or(after[i.name], i.found)
		if i.err != nil {
			result.Error = translate(i.err)
		}
		out.Items = append(out.Items, result)
	}
	return out, partialFailure(out.Items)
}

// decideSteps runs a change on current data. A deregistration must run only once, because that of an ephemeral
// instance is no persistent write. It needs no leader either.
func (q *request) decideSteps(items []*stepItem, change func(*consistency.Tx) error) error {
	if !slices.ContainsFunc(items, (*stepItem).deregisters) {
		scope := consistency.ServiceScope(items[0].service)
		if slices.ContainsFunc(items, func(i *stepItem) bool { return i.service != items[0].service }) {
			scope = consistency.Everything
		}
		return q.decide(scope, change)
	}
	found := q.findSteps(items)
	needsLeader := func(i *stepItem) bool {
		return !i.deregisters() || !i.ifDrainedSince.IsZero() || found[i.name] == nil || !found[i.name].Ephemeral
	}
	if !slices.ContainsFunc(items, needsLeader) {
		return change(q.Backend.Router.Direct())
	}
	tx, err := q.current()
	if err != nil {
		return err
	}
	return change(tx)
}

// checkSteps finds the instances, and returns the first reason to refuse a step.
func (q *request) checkSteps(items []*stepItem, force bool) (drain.Spares, error) {
	found := q.findSteps(items)
	var leaving []api.Instance
	for _, i := range items {
		i.begin(found[i.name])
		if err := i.checkState(); err != nil {
			return drain.Spares{}, err
		}
		if i.edits() {
			if err := q.Backend.Registry.CheckEdit(i.service, i.key, i.edit); err != nil {
				return drain.Spares{}, err
			}
		}
		if i.drains() {
			leaving = append(leaving, *i.found)
		}
	}
	if len(leaving) == 0 {
		return drain.Spares{}, nil
	}
	return q.Backend.Drainer.Admit(q.Context(), leaving, force)
}

// stepWrites returns the kinds of writes in their order.
func (q *request) stepWrites(tx *consistency.Tx, spares drain.Spares) []stepWrite {
	reg := q.Backend.Registry
	return []stepWrite{
		{(*stepItem).undrains, func(ctx context.Context, i *stepItem) error {
			_, err := reg.Undrain(ctx, tx, i.service, i.key)
			return err
		}},
		{(*stepItem).edits, func(ctx context.Context, i *stepItem) error {
			return reg.Edit(ctx, tx, i.service, i.key, i.edit)
		}},
		{(*stepItem).drains, func(ctx context.Context, i *stepItem) error {
			o := registry.DrainOptions{Until: i.drain.Until, Reason: i.drain.Reason, Spare: spares.Of(i.service, i.key)}
			registered, err := reg.Drain(ctx, tx, i.service, i.key, o)
			switch {
			case errors.Is(err, registry.ErrNoSpare):
				return &api.Error{
					Code: api.CodeConflict, Reason: api.ReasonNeeded, Field: "address", Value: i.name.Address,
					Text: "its callers have come to need " + i.name.Address, Hint: "start another instance first",
				}
			case err == nil && !registered:
				return i.notFound()
			}
			return err
		}},
		{(*stepItem).deregisters, func(ctx context.Context, i *stepItem) error {
			return q.Backend.Instances.Remove(ctx, tx, i.service, i.found)
		}},
	}
}

// writeSteps records the outcome in each item. It returns an error only if nothing was written.
func writeSteps(ctx context.Context, items []*stepItem, kinds []stepWrite) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepsTimeout)
	defer cancel()
	var failure error
	for _, kind := range kinds {
		skips := failure != nil
		writers, _ := panics.NewGroup(ctx, parallelWrites)
		for _, i := range items {
			switch {
			case !kind.applies(i) || i.err != nil:
			case skips:
				i.record(errSkipped)
			default:
				writers.Go(func() error {
					i.record(kind.write(ctx, i))
					return i.err
				})
			}
		}
		failure = cmp.Or(failure, writers.Wait())
	}
	wrote := slices.ContainsFunc(items, func(i *stepItem) bool { return i.written })
	explained := slices.ContainsFunc(items, func(i *stepItem) bool { return errors.Is(i.err, failure) })
	if wrote && explained { // no item has the error of a panic
		return nil
	}
	return failure
}

// record notes the outcome of a write. Only a step with a change has two.
func (i *stepItem) record(err error) {
	if err == nil {
		i.written = true
		return
	}
	i.err = err
	if !i.written {
		return
	}
	done := "its values were changed, but it is not drained"
	if i.undrains() {
		done = "its drain has ended, but its values are unchanged"
	}
	cause := translate(err)
	i.err = &api.Error{
		Code: cause.Code, Reason: api.ReasonPartial, Text: fmt.Sprintf("%s: %s", done, cause.Text), Hint: cause.Hint,
	}
}
