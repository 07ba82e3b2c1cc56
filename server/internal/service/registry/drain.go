package registry

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// DrainOptions describe a drain.
type DrainOptions struct {
	Until  time.Time // zero: it lasts until the process starts again
	Reason string    // empty: that of an earlier drain
	// Spare is another instance of the service that must not be drained or disabled at the time of the write; nil: none.
	Spare *naming.InstanceKey
}

// ErrNoSpare reports that the spare of a drain has left traffic, so that nothing was written.
var ErrNoSpare = errors.New("the instance that was to stay in traffic has left it")

// Drain takes an instance out of all lists. It replaces an earlier drain. Limits do not apply. ok is false if the
// instance is not registered. A drain with an end time also applies to an instance that was lost recently.
func (r *Registry) Drain(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey, options DrainOptions,
) (ok bool, err error) {
	until, reason := options.Until, options.Reason
	if err := naming.CheckReason(reason); err != nil {
		return false, err
	}
	err = tx.UntilUnchanged(ctx, consistency.ServiceScope(svc), func(tx *consistency.Tx) (err error) {
		d := naming.Drained{Since: storedTime(time.Now()), Until: storedTime(until), By: consistency.ActorOf(ctx), Reason: reason}
		d.Stamp = r.clients.Stamp(ctx)
		published := r.publishedAs(svc, k)
		if lost := r.clients.RecentlyLost(svc, k); len(published) == 0 && lost != nil && !until.IsZero() {
			published = append(published, lost)
		}
		ok = len(published) > 0
		if !ok {
			return nil
		}
		for _, i := range published {
			if start := i.Metadata.Get(naming.MetaStart); start != "" && !slices.Contains(d.Starts, start) {
				d.Starts = append(d.Starts, start)
			}
		}
		o, u := r.currentOverride(subject{svc, k})
		if u.With, err = r.whileAllowed(svc, options.Spare); err != nil {
			return err
		}
		d.Enabled = o.Enabled
		if earlier := o.Drain(); earlier != nil {
			d.Enabled, d.Reason = earlier.Enabled, cmp.Or(reason, earlier.Reason)
		}
		u.Set = append(u.Set, field(false, "enabled"), field(d, "drained"))
		if o.HasValues() { // the earlier values keep their author
			return tx.Update(ctx, u)
		}
		return r.writeOverride(ctx, tx, u, d.By)
	})
	return ok, err
}

// whileAllowed returns the condition that no operator takes an instance out of traffic before a write; none for nil.
func (r *Registry) whileAllowed(svc naming.ServiceKey, k *naming.InstanceKey) ([]consistency.Update, error) {
	if k == nil {
		return nil, nil
	}
	record := consistency.OverrideKey(svc, *k)
	version := r.router.Record(record).Version
	s, _ := r.router.ServiceAt(svc, *k)
	if i := s.Find(*k); i == nil || !traffic.Allowed(i) {
		return nil, ErrNoSpare
	}
	return []consistency.Update{{RecordKey: record, IfVersion: &version}}, nil
}

// Undrain ends the drain of an instance and keeps the rest of its override. ok is false if it is not drained.
func (r *Registry) Undrain(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey,
) (ok bool, err error) {
	s := subject{svc, k}
	return r.revertOverride(ctx, tx, s, consistency.CauseNone, func(stored *naming.Override) []consistency.Field {
		if current, _ := r.currentOverride(s); current.Drain() == nil {
			return nil
		}
		return withoutDrain(stored)
	})
}

// DisabledWithoutDrain reports whether the rest of its override, or its client, disables a drained instance.
func (r *Registry) DisabledWithoutDrain(svc naming.ServiceKey, k naming.InstanceKey) bool {
	s, _ := r.router.ServiceAt(svc, k)
	if d := s.Overrides[k].Drain(); d != nil && d.Enabled != nil {
		return !*d.Enabled
	}
	i := (&naming.Service{Instances: s.Instances}).Find(k)
	return i != nil && !i.Enabled
}

// hasTimedDrain reports whether a record is an override with a drain that has an end time.
func hasTimedDrain(record consistency.Record) bool {
	if record.Collection != consistency.CollectionOverrides {
		return false
	}
	d := readOverride(record.Value).Drain()
	return d != nil && !d.Until.IsZero()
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

// WithDrainOf returns the record of an override that has the values of saved and the drain of present, either of which
// may be nil. The result is nil if nothing is overridden.
func WithDrainOf(present, saved []byte) ([]byte, error) {
	value, err := (&consistency.Update{Set: withoutDrain(readOverride(saved))}).Apply(saved)
	if err != nil {
		return nil, err
	}
	rest, d := readOverride(value), readOverride(present).Drain()
	switch {
	case d == nil && rest.HasValues():
		return value, nil
	case d == nil:
		return nil, nil
	}
	d.Enabled = rest.Enabled
	u := consistency.Update{Set: []consistency.Field{field(false, "enabled"), field(d, "drained")}}
	if !rest.HasValues() { // the author is that of the drain
		value, u.Set = present, append(u.Set, removed("weight", "metadata", "until")...)
	}
	return u.Apply(value)
}

// HasDrain reports whether the value of an override's record has a drain.
func HasDrain(override []byte) bool { return readOverride(override).Drain() != nil }

// publishedAs returns an instance as each of its publishers has registered it.
func (r *Registry) publishedAs(svc naming.ServiceKey, k naming.InstanceKey) (all []*naming.Registration) {
	for _, ephemeral := range []bool{true, false} {
		for _, d := range r.router.Store(ephemeral).AtAddress(svc, k.IP, k.Port) {
			if d.Instance.Key() == k {
				all = append(all, d.Instance)
			}
		}
	}
	return all
}
