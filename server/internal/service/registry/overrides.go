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

// ChangeInstance sets fields of an instance's override. The instance must be registered, or
// have been lost recently. An override survives a repeated registration. It ends when the
// instance is deregistered, or some time after it was lost.
func (r *Registry) ChangeInstance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, c naming.Change) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	if err := r.AwaitConsistent(ctx); err != nil {
		return err
	}
	s, ok := r.router.ServiceAt(svc, k)
	if !ok && !r.empty.has(svc) {
		return serviceUnknown(svc)
	}
	i := s.Find(k)
	if i == nil {
		i = r.clients.RecentlyLost(svc, k)
	}
	if i == nil {
		return &naming.InvalidError{
			Fault: naming.FaultInstanceUnknown, Field: "ip",
			Text: fmt.Sprintf("instance not found: %s in cluster %s of service %s; register it first", k.Address(), k.Cluster, svc.Grouped()),
		}
	}
	if err := naming.CheckChange(&c, r.cfg.MetadataLimit); err != nil {
		return err
	}
	if err := checkEndTime(c.Until); err != nil {
		return err
	}
	entries, err := metadataFields(c.Metadata)
	if err != nil {
		return err
	}
	if c.Metadata != nil {
		entries = slices.Insert(entries, 0, consistency.Field{Path: []string{"metadata"}})
	}
	fields, err := consistency.Fields(naming.Change{Weight: c.Weight, Enabled: c.Enabled, Until: c.Until})
	if err != nil {
		return err
	}
	return r.changeOverride(ctx, svc, published(&s, i), append(fields, entries...))
}

// metadataFields returns a field of an override for each entry of the metadata.
func metadataFields(metadata map[string]string) ([]consistency.Field, error) {
	fields, err := consistency.Fields(metadata)
	for n := range fields {
		fields[n].Path = []string{"metadata", fields[n].Path[0]}
	}
	return fields, err
}

// changeOverride sets fields of the override of an instance. i is the instance as published
// or as it was lost.
func (r *Registry) changeOverride(ctx context.Context, svc naming.ServiceKey, i *naming.Instance, fields []consistency.Field) error {
	return r.router.UntilUnchanged(ctx, func() error {
		u, err := r.overrideUpdate(svc, i, fields)
		if err != nil {
			return err
		}
		if err := r.roomForRecord(u); err != nil { // without the author, so that a removal always works
			return err
		}
		return r.writeOverride(ctx, u, consistency.ActorOf(ctx))
	})
}

// writeOverride writes an update of an override, and removes an override without values. If there
// is an author and the override changes, it stores the author and the time.
func (r *Registry) writeOverride(ctx context.Context, u consistency.Update, author string) error {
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
	return r.router.Update(ctx, u)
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
// one that was checked here. Consoles send all metadata that they show. Entries that i has as
// well are no part of the override: they would hide what the client registers later. Without
// any effect on i, the override is removed. Enabling a drained instance ends the drain, and
// disabling it outlasts the drain.
func (r *Registry) overrideUpdate(svc naming.ServiceKey, i *naming.Instance, fields []consistency.Field) (u consistency.Update, err error) {
	same, err := metadataFields(i.Metadata)
	if err != nil {
		return u, err
	}
	old, u := r.currentOverride(subject{svc, i.Key()})
	if old.Imported() { // it becomes the operator's, without values that the instance did not show
		u.Set = removed("by")
		if i.IsCopy() {
			u.Set = removed("by", "weight", "enabled", "metadata")
		}
	}
	for _, f := range fields {
		if slices.ContainsFunc(same, func(s consistency.Field) bool { return slices.Equal(s.Path, f.Path) && bytes.Equal(s.Value, f.Value) }) {
			f.Value = nil
		}
		u.Set = append(u.Set, f)
	}
	value, err := u.Apply(r.router.Record(u.RecordKey).Value)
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
	sets := func(name string) bool {
		return slices.ContainsFunc(fields, func(f consistency.Field) bool { return f.Path[0] == name })
	}
	switch {
	case old.Drain() == nil || o.Drain() == nil:
		if mentionsDrain(&o) {
			u.Set = append(u.Set, removed("drained")...)
		}
		if o.Apply(i).Equal(i) {
			u.Set = removed("weight", "enabled", "metadata")
		}
	case sets("enabled") && !sets("weight"): // with a weight, a console repeats the value that it shows
		u.Set = append(u.Set, field(false, "drained", "enabled"))
	}
	return u, naming.CheckOverride(&o, i, r.cfg.MetadataLimit)
}

// ChangeMetadata sets and removes metadata in the overrides of several instances, or of all
// instances of the service if keys is nil. It returns the changed instances and skips unknown
// ones. If the result would be invalid for one instance, none is changed.
func (r *Registry) ChangeMetadata(ctx context.Context, svc naming.ServiceKey, keys []naming.InstanceKey, set map[string]string, remove []string) ([]*naming.Instance, error) {
	if err := naming.CheckKey(svc); err != nil {
		return nil, err
	}
	if err := naming.CheckMetadata(set, r.cfg.MetadataLimit); err != nil {
		return nil, err
	}
	if len(set) > 0 { // removals always work
		if err := r.checkBatch(len(keys)); err != nil {
			return nil, err
		}
	}
	fields, err := metadataFields(set)
	if err != nil {
		return nil, err
	}
	for _, key := range remove {
		fields = append(fields, consistency.Field{Path: []string{"metadata", key}})
	}
	if err := r.AwaitConsistent(ctx); err != nil {
		return nil, err
	}
	s := r.serviceFor(svc, keys)
	if keys == nil {
		for _, i := range s.Instances {
			keys = append(keys, i.Key())
		}
	}
	var found []*naming.Instance
	for _, k := range keys {
		i := s.Find(k)
		if i == nil {
			continue
		}
		if _, err := r.overrideUpdate(svc, published(&s, i), fields); err != nil {
			return nil, err
		}
		found = append(found, i)
	}
	for n, i := range found {
		if err := r.changeOverride(ctx, svc, published(&s, i), fields); err != nil {
			return found[:n], err
		}
	}
	return found, nil
}

// published returns an instance without its override; i itself if it is not registered.
func published(s *naming.Service, i *naming.Instance) *naming.Instance {
	if p := (&naming.Service{Instances: s.Instances}).Find(i.Key()); p != nil {
		return p
	}
	return i
}
