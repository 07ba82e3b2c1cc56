package registry

import (
	"cmp"
	"context"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// Drain takes an instance out of all lists until its process starts again, or until a time unless that
// is zero. It replaces an earlier drain, and keeps its reason if there is no new one. Limits do not
// apply. ok is false if the instance is not registered.
func (r *Registry) Drain(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, until time.Time, reason string) (ok bool, err error) {
	if err := naming.CheckReason(reason); err != nil {
		return false, err
	}
	err = r.router.UntilUnchanged(ctx, func() error {
		d := naming.Drained{Since: storedTime(time.Now()), Until: storedTime(until), By: consistency.ActorOf(ctx), Reason: reason}
		published := r.publishedAs(svc, k)
		if ok = len(published) > 0; !ok {
			return nil
		}
		for _, i := range published {
			if start := i.Metadata[naming.MetaStart]; start != "" && !slices.Contains(d.Starts, start) {
				d.Starts = append(d.Starts, start)
			}
		}
		record := r.router.Record(consistency.OverrideKey(svc, k))
		o := readOverride(record.Value)
		d.Enabled = o.Enabled
		if earlier := o.Drain(); earlier != nil {
			d.Enabled, d.Reason = earlier.Enabled, cmp.Or(reason, earlier.Reason)
		}
		u := consistency.Update{RecordKey: consistency.OverrideKey(svc, k), IfVersion: &record.Version, Set: []consistency.Field{field(false, "enabled"), field(d, "drained")}}
		if o.HasValues() { // the earlier values keep their author
			return r.router.Update(ctx, u)
		}
		return r.writeOverride(ctx, u, d.By)
	})
	return ok, err
}

// Undrain ends the drain of an instance and keeps the rest of its override. ok is false if it is not drained.
func (r *Registry) Undrain(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) (ok bool, err error) {
	return r.endOverride(ctx, subject{svc, k}, consistency.CauseNone, withoutDrain)
}

// mentionsDrain reports whether an override has the fields of a drain, which may have ended.
func mentionsDrain(o *naming.Override) bool { return o.Drained != nil && !o.Drained.Since.IsZero() }

// withoutDrain returns the fields that end the drain of an override; nil if it has none.
func withoutDrain(o *naming.Override) []consistency.Field {
	switch d := o.Drain(); {
	case d == nil:
		return nil
	case d.Enabled == nil:
		return removed("drained", "enabled")
	default:
		return append(removed("drained"), field(*d.Enabled, "enabled"))
	}
}

// publishedAs returns an instance as each of its publishers has registered it.
func (r *Registry) publishedAs(svc naming.ServiceKey, k naming.InstanceKey) (all []*naming.Instance) {
	for _, ephemeral := range []bool{true, false} {
		for _, d := range r.router.Store(ephemeral).AtAddress(svc, k.IP, k.Port) {
			if d.Instance.Key() == k {
				all = append(all, d.Instance)
			}
		}
	}
	return all
}
