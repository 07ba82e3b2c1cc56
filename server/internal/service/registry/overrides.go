package registry

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// changeOverride sets fields of the override of an instance. i is the instance as published
// or as it was lost.
func (r *Registry) changeOverride(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, i *naming.Registration, c overrideChange,
) error {
	return tx.UntilUnchanged(ctx, r.growthScope(svc), func(tx *consistency.Tx) error {
		u, err := r.overrideUpdate(svc, i, c)
		if err != nil {
			return err
		}
		if err := r.roomForRecord(u); err != nil { // without the author, so that a removal always works
			return err
		}
		return r.writeOverride(ctx, tx, u, consistency.ActorOf(ctx))
	})
}

// writeOverride writes an update of an override, and removes an override without values. If there
// is an author and the override changes, it stores the author and the time.
func (r *Registry) writeOverride(ctx context.Context, tx *consistency.Tx, u consistency.Update, author string) error {
	old := r.router.Record(u.RecordKey).Value
	value, err := u.Apply(old)
	if err != nil {
		return err
	}
	if !readOverride(value).HasValues() {
		u.Set = withoutOverride()
	} else if author != "" && !bytes.Equal(value, old) {
		u.Set = append(u.Set, field(author, "by"), field(storedTime(time.Now()), "at"))
		if !r.cfg.KeepOverrides { // without a stamp, no deregistration ends it
			u.Set = append(u.Set, field(strconv.FormatUint(uint64(r.clients.Stamp(ctx)), 10), "stamp"))
		}
	}
	return tx.Update(ctx, u)
}

// withoutOverride returns the fields that remove an override.
func withoutOverride() []consistency.Field {
	return removed("weight", "enabled", "metadata", "until", "drained", "by", "at", "stamp")
}

// readOverride decodes an override. One that is absent or unreadable is empty.
func readOverride(value []byte) *naming.Override {
	var o naming.Override
	if json.Unmarshal(value, &o) != nil {
		return new(naming.Override)
	}
	return &o
}

// storedTime returns a time in UTC and whole milliseconds.
func storedTime(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

// field returns a field of a record. Encoding the value must not fail.
func field(value any, path ...string) consistency.Field {
	encoded, _ := json.Marshal(value) //nolint:errchkjson // texts, booleans and validated times
	return consistency.Field{Path: path, Value: encoded}
}

// removed returns the fields that remove values from a record.
func removed(names ...string) []consistency.Field {
	fields := make([]consistency.Field, len(names))
	for n, name := range names {
		fields[n].Path = []string{name}
	}
	return fields
}

// overrideUpdate returns an update of an override that succeeds only while the result is the
// one that was checked here. Enabling a drained instance ends the drain, and disabling it outlasts the drain.
func (r *Registry) overrideUpdate(
	svc naming.ServiceKey, i *naming.Registration, c overrideChange,
) (consistency.Update, error) {
	old, u := r.currentOverride(subject{svc, i.Key()})
	stored := r.router.Record(u.RecordKey).Value
	fields := c.fieldsFor(stored)
	if old.Imported() { // it becomes the operator's, without values that the instance did not show
		u.Set = removed("by")
		if i.IsCopy() {
			u.Set = removed("by", "weight", "enabled", "metadata")
		}
	}
	for _, f := range fields {
		// An enable lasts only until the client next changes that value, so it has no effect on an enabled instance.
		if f.Path[0] == "enabled" && string(f.Value) == "true" && i.Enabled {
			f.Value = nil
		}
		u.Set = append(u.Set, f)
	}
	value, err := u.Apply(stored)
	if err != nil {
		return u, err
	}
	var o naming.Override
	if err := json.Unmarshal(value, &o); value != nil && err != nil {
		return u, fmt.Errorf("read override: %w", err)
	}
	if o.Until != nil && o.Until.IsZero() {
		u.Set = append(u.Set, removed("until")...)
	}
	disables := slices.ContainsFunc(fields, func(f consistency.Field) bool { return f.Path[0] == "enabled" })
	switch drained := old.Drain() != nil && o.Drain() != nil; {
	case drained && disables:
		u.Set = append(u.Set, field(false, "drained", "enabled"))
	case !drained && mentionsDrain(&o):
		u.Set = append(u.Set, removed("drained")...)
	}
	return u, naming.CheckOverride(&o, i, r.cfg.MetadataLimit)
}

// published returns an instance without its override; i itself if it is not registered.
func published(s *naming.Service, i *naming.Registration) *naming.Registration {
	if p := (&naming.Service{Instances: s.Instances}).Find(i.Key()); p != nil {
		return p
	}
	return i
}
