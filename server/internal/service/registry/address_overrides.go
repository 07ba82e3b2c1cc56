package registry

import (
	"context"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
)

// Overrides returns the overrides of a service, those of absent instances included.
func (r *Registry) Overrides(ctx context.Context, svc naming.ServiceKey) (map[naming.InstanceKey]*naming.Override, error) {
	if err := r.AwaitConsistent(ctx); err != nil {
		return nil, err
	}
	return r.LocalOverrides(svc), nil
}

// LocalOverrides is [Registry.Overrides] by the data of this node, which needs no leader.
func (r *Registry) LocalOverrides(svc naming.ServiceKey) map[naming.InstanceKey]*naming.Override {
	all := make(map[naming.InstanceKey]*naming.Override)
	for _, record := range r.router.Records(svc, consistency.CollectionOverrides) {
		k, err := naming.ParseInstanceKey(record.Name)
		if err != nil {
			continue
		}
		if o, _ := r.currentOverride(subject{svc, k}); o.HasValues() {
			all[k] = o
		}
	}
	return all
}

// ReplaceOverride replaces the weight, enabled and metadata of an override. The instance need not be registered: its
// override then waits for it, and expires only after the instance has come and gone, or with the service.
// A change by [naming.ByMigrate] replaces only an imported override, which outlasts the service.
func (r *Registry) ReplaceOverride(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, c naming.Change) error {
	i := naming.NewRegistration(k.IP, k.Port)
	i.Cluster = k.Cluster
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	if err := naming.CheckInstance(&i, r.cfg.MetadataLimit); err != nil {
		return err
	}
	values := naming.Change{Weight: c.Weight, Enabled: c.Enabled}
	if len(c.Metadata) > 0 {
		values.Metadata = c.Metadata
	}
	if err := naming.CheckOverride((*naming.Override)(&values), &i, r.cfg.MetadataLimit); err != nil {
		return err
	}
	fields, err := consistency.Fields(values)
	if err != nil {
		return err
	}
	author := consistency.ActorOf(ctx)
	if c.By == naming.ByMigrate {
		author = c.By
	}
	return r.router.UntilUnchanged(ctx, r.growthScope(svc), func(tx *consistency.Tx) error {
		return r.replaceValues(ctx, tx, subject{svc, k}, fields, author)
	})
}

func (r *Registry) replaceValues(
	ctx context.Context, tx *consistency.Tx, s subject, fields []consistency.Field, author string,
) error {
	conflict := func(text string) error {
		return instanceError(naming.FaultKind, naming.RuleConflict, "address", s.service, s.instance, text)
	}
	old, u := r.currentOverride(s)
	u.Set = slices.Concat(u.Set, removed("weight", "enabled", "metadata", "until"), fields)
	switch {
	case old.Drain() != nil:
		return conflict("has a drain of " + s.instance.Address() + ": undrain it first")
	case old.Imported():
		u.Set = append(u.Set, removed("by")...)
	case old.HasValues() && author == naming.ByMigrate:
		return conflict("has an operator's override of " + s.instance.Address() + ": clear it first")
	}
	if err := r.roomForRecord(u); err != nil {
		return err
	}
	if r.absent.of(s) != nil { // the deletion ends the expiry of the previous override on all nodes
		end := consistency.Update{RecordKey: u.RecordKey, IfVersion: u.IfVersion, Delete: true, Cause: consistency.CauseOperator}
		if err := tx.Update(ctx, end); err != nil {
			return err
		}
		u.IfVersion = new(uint64)
	}
	return r.writeOverride(ctx, tx, u, author)
}
