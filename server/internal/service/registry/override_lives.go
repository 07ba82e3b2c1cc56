package registry

import (
	"context"
	"fmt"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// The override of an ephemeral instance ends by a comparison of stamps; see [naming.Override.For]. So it ends at each
// node in the same step as its instance, which no Raft write could do. Its record is deleted later: when a successor
// has registered, or after replicationTime.

// replicationTime is how long the record of an override outlives a deregistration. A node that still lists the instance
// must not lose its override first. Unlike the expiry of a lost instance's override, this does not wait for nodes that
// are down, because the deregistration is forgotten at some time.
const replicationTime = time.Minute

// revertDeregistered returns the revert of what has ended with the last deregistration of an address.
func (r *Registry) revertDeregistered(s subject) revert {
	return func(o *naming.Override) []consistency.Field {
		return revertEnded(r.clients.Holder(s.service, s.instance))(o)
	}
}

// revertEnded returns the revert of the parts of an override that were meant for a predecessor of an instance.
func revertEnded(i *naming.Registration, life naming.Life) revert {
	return func(o *naming.Override) []consistency.Field {
		switch current := o.For(i, life); {
		case current == o:
			return nil
		case current == nil:
			return withoutOverride()
		case current.Drain() == nil:
			return withoutDrain(o)
		}
		return append(withoutValuesOfDrained(), removed("stamp")...)
	}
}

// causeOfEnd returns why an override does not apply to a life.
func causeOfEnd(o *naming.Override, life naming.Life) consistency.Cause {
	if d := o.Drain(); d != nil && d.Stamp > life.Left {
		return consistency.CauseProcessStarted
	}
	return consistency.CauseClient
}

// currentOverride returns what an override says about the present or next instance of its address; it is empty if that
// is nothing. The update removes the rest, and fails if the record changes meanwhile. Do not call it from a watcher.
func (r *Registry) currentOverride(s subject) (*naming.Override, consistency.Update) {
	u := consistency.Update{RecordKey: consistency.OverrideKey(s.service, s.instance)}
	record := r.router.Record(u.RecordKey)
	u.IfVersion = &record.Version
	stored := readOverride(record.Value)
	if record.Version == 0 || r.router.Store(false).Stat(s.service).Instances > 0 { // persistent instances have no lives
		return stored, u
	}
	i, life := r.clients.Holder(s.service, s.instance)
	u.Set = revertEnded(i, life)(stored)
	if current := stored.For(i, life); current != nil {
		return current, u
	}
	return new(naming.Override), u
}

// dropOverrides deletes the overrides of deregistered instances that no stamp can end: a new process on the old
// address must not inherit them. The override of a copy expires instead, because its instance may be moving here.
func (r *Registry) dropOverrides(
	ctx context.Context, tx *consistency.Tx, p consistency.Publication, ephemeral bool, gone []*naming.Registration,
) error {
	if st, _ := r.router.Stat(p.Service); st.Overrides == 0 || r.cfg.KeepOverrides {
		return nil
	}
	for _, i := range gone {
		s := subject{p.Service, i.Key()}
		if i.IsCopy() || !r.hasOverride(s) {
			continue
		}
		endsByStamp := ephemeral && r.override(s).Stamp != 0
		if endsByStamp || len(r.publishedAs(s.service, s.instance)) > 0 { // or another publisher still has it
			continue
		}
		u := consistency.Update{RecordKey: consistency.OverrideKey(s.service, s.instance), Delete: true, Cause: p.Cause}
		if err := tx.Update(ctx, u); err != nil {
			return fmt.Errorf("delete the override of %s: %w", s.instance.Address(), err)
		}
	}
	return nil
}
