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
	all := make(map[naming.InstanceKey]*naming.Override)
	for _, record := range r.router.Records(svc, consistency.CollectionOverrides) {
		if k, err := naming.ParseInstanceKey(record.Name); err == nil {
			all[k] = readOverride(record.Value)
		}
	}
	return all, nil
}

// ReplaceOverride replaces the weight, enabled and metadata of an override. The instance need not be registered: its
// override then waits for it, and expires only after the instance has come and gone, or with the service.
func (r *Registry) ReplaceOverride(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, c naming.Change) error {
	i := naming.NewInstance(k.IP, k.Port)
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
	if err := r.AwaitConsistent(ctx); err != nil {
		return err
	}
	s := subject{svc, k}
	if r.override(s).Drain() != nil {
		return instanceError(naming.FaultKind, naming.RuleConflict, "address", svc, k, "has a drain of "+k.Address()+": undrain it first")
	}
	u := consistency.Update{RecordKey: consistency.OverrideKey(svc, k), Set: slices.Concat(removed("weight", "enabled", "metadata", "until"), fields)}
	if err := r.roomForRecord(u); err != nil {
		return err
	}
	if r.absent.of(s) != nil { // the deletion ends the expiry of the previous override on all nodes
		if err := r.router.Update(ctx, consistency.Update{RecordKey: u.RecordKey, Delete: true, Cause: consistency.CauseOperator}); err != nil {
			return err
		}
	}
	return r.writeOverride(ctx, u, consistency.ActorOf(ctx))
}
