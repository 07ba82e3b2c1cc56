package registry

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
)

// ChangeInstance sets fields of an instance's override for a tool of Nacos; see [withoutRepeated]. The instance must be
// registered, or have been lost recently. An override survives a repeated registration. It ends when the instance is
// deregistered, or some time after it was lost.
func (r *Registry) ChangeInstance(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, c naming.Change) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	return r.router.Decide(ctx, r.growthScope(svc), func(tx *consistency.Tx) error {
		return r.changeInstance(ctx, tx, svc, k, c)
	})
}

func (r *Registry) changeInstance(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey, c naming.Change,
) error {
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
	i = published(&s, i)
	fields = withoutRepeated(append(fields, entries...), i, s.Overrides[k])
	return r.changeOverride(ctx, tx, svc, i, overrideChange{fields: fields})
}

// withoutRepeated turns the fields that only repeat a published value into removals, unless an override, which may be
// nil, has that value too. Tools of Nacos send all that they show, which would hide what the client registers later.
// An explicit enabled=false always stays.
func withoutRepeated(fields []consistency.Field, i *naming.Registration, o *naming.Override) []consistency.Field {
	o, fields = cmp.Or(o, new(naming.Override)), slices.Clone(fields)
	for n, f := range fields {
		repeats := false
		switch {
		case f.Path[0] == "weight":
			explicit := o.Weight != nil && *o.Weight == i.Weight
			repeats = !explicit && bytes.Equal(f.Value, field(i.Weight).Value)
		case f.Path[0] == "metadata" && len(f.Path) == 2:
			value, isPublished := i.Metadata.Lookup(f.Path[1])
			stored, overridden := o.Metadata[f.Path[1]]
			explicit := overridden && stored == value
			repeats = isPublished && !explicit && bytes.Equal(f.Value, field(value).Value)
		}
		if repeats {
			fields[n].Value = nil
		}
	}
	return fields
}

// ChangeMetadata removes and sets metadata in the overrides of several instances, or of all
// instances of the service if keys is nil. It returns the changed instances and skips unknown
// ones. If the result would be invalid for one instance, none is changed.
func (r *Registry) ChangeMetadata(
	ctx context.Context, svc naming.ServiceKey, keys []naming.InstanceKey, set map[string]string, remove []string,
) ([]*naming.Registration, error) {
	if err := naming.CheckKey(svc); err != nil {
		return nil, err
	}
	if err := checkMetadataChange(set, remove, r.cfg.MetadataLimit); err != nil {
		return nil, err
	}
	if len(set) > 0 || len(keys) > maxRemovals { // a low quota does not prevent removals
		if err := r.checkBatch(len(keys)); err != nil {
			return nil, err
		}
	}
	fields, err := metadataFields(set)
	if err != nil {
		return nil, err
	}
	c := overrideChange{removed: setOf(remove), fields: fields}
	var changed []*naming.Registration
	err = r.router.Decide(ctx, consistency.ServiceScope(svc), func(tx *consistency.Tx) (err error) {
		changed, err = r.changeOverrides(ctx, tx, svc, keys, c)
		return err
	})
	return changed, err
}

// changeOverrides sets fields in the overrides of the instances of [Registry.ChangeMetadata].
func (r *Registry) changeOverrides(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, keys []naming.InstanceKey, c overrideChange,
) ([]*naming.Registration, error) {
	s := r.serviceFor(svc, keys)
	if keys == nil {
		for _, i := range s.Instances {
			keys = append(keys, i.Key())
		}
	}
	changeFor := func(i *naming.Registration) overrideChange {
		return overrideChange{removed: c.removed, fields: withoutRepeated(c.fields, published(&s, i), s.OverrideOf(i))}
	}
	var found []*naming.Registration
	for _, k := range keys {
		i := s.Find(k)
		if i == nil {
			continue
		}
		if _, err := r.overrideUpdate(svc, published(&s, i), changeFor(i)); err != nil {
			return nil, err
		}
		found = append(found, i)
	}
	for n, i := range found {
		if err := r.changeOverride(ctx, tx, svc, published(&s, i), changeFor(i)); err != nil {
			return found[:n], err
		}
	}
	return found, nil
}
