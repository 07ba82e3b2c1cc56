package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"rollcall/consistency"
	"rollcall/naming"
)

// ServiceEdit is an operator's change of single settings of a service.
type ServiceEdit struct {
	Create       bool        // the service, if it does not exist
	Kind         naming.Kind // of a new service; an existing one must have it. KindNone: any
	Threshold    *float64
	NoProtection bool
	Metadata     map[string]*string // a nil value removes its key
}

// EditService changes single settings of a service. An invalid edit creates nothing.
func (r *Registry) EditService(ctx context.Context, svc naming.ServiceKey, e ServiceEdit) error {
	fields, remove, err := splitMetadata(e.Metadata, maxServiceMetadata)
	if err != nil {
		return err
	}
	for _, key := range remove {
		fields = append(fields, consistency.Field{Path: []string{"metadata", key}})
	}
	switch {
	case e.NoProtection:
		fields = append(fields, removed("protectThreshold")...)
		fields = append(fields, field(true, "unprotected"))
	case e.Threshold == nil:
	case *e.Threshold >= 0 && *e.Threshold <= 1:
		// A threshold turns protection on, so the key that turns it off must go.
		fields = append([]consistency.Field{{Path: []string{"metadata", naming.MetaProtection}}, field(*e.Threshold, "protectThreshold")}, fields...)
		fields = append(fields, removed("unprotected")...)
	default:
		return valueError(naming.FaultValue, naming.RuleRange, "protectThreshold", fmt.Sprint(*e.Threshold), "it must be a number from 0 to 1")
	}
	return r.router.UntilUnchanged(ctx, r.growthScope(svc), func(tx *consistency.Tx) error {
		old := r.router.Record(settingsKey(svc))
		u := consistency.Update{RecordKey: settingsKey(svc), IfVersion: &old.Version, Set: fields}
		_, kind := r.router.Stat(svc)
		switch _, exists := r.Service(svc); {
		case !exists && !e.Create:
			return serviceUnknown(svc)
		case e.Kind != naming.KindNone && kind != naming.KindNone && e.Kind != kind:
			return serviceError(naming.FaultKind, naming.RuleConflict, "kind", svc, "is of the other kind, which cannot change: deregister its instances and delete it first")
		case old.Version == 0:
			u.Set = append([]consistency.Field{field(naming.Selector{Type: "none"}, "selector")}, u.Set...)
		}
		kind = max(kind, e.Kind) // they are equal, or one is KindNone
		storesKind := old.Version == 0 || e.Kind != naming.KindNone
		if storesKind && kind != naming.KindNone {
			u.Set = append([]consistency.Field{field(kind, "kind")}, u.Set...)
		}
		var s naming.Settings
		value, err := u.Apply(old.Value)
		if err = errors.Join(err, json.Unmarshal(value, &s)); err != nil {
			return fmt.Errorf("read settings: %w", err)
		}
		if err := checkSettings(svc, &s); err != nil {
			return err
		}
		return r.update(ctx, tx, u)
	})
}

// Kind returns the kind of instances that a service accepts now.
func (r *Registry) Kind(svc naming.ServiceKey) naming.Kind {
	_, kind := r.router.Stat(svc)
	return kind
}

// EditCluster changes the settings of a cluster of an existing service. change gets a copy of them with the
// decrypted credentials, again after each concurrent write.
func (r *Registry) EditCluster(ctx context.Context, svc naming.ServiceKey, name string, change func(*naming.Cluster) error) error {
	key := consistency.ClusterKey(svc, name)
	return r.router.UntilUnchanged(ctx, r.growthScope(svc), func(tx *consistency.Tx) error {
		if _, exists := r.Service(svc); !exists {
			return serviceUnknown(svc)
		}
		version := r.router.Record(key).Version
		c, stored, err := r.editedCluster(svc, name, change)
		if err != nil {
			return err
		}
		if err := r.ensureSettings(ctx, tx, svc); err != nil {
			return err
		}
		u := consistency.Update{RecordKey: key, IfVersion: &version}
		if c.Checker, u.With, err = r.vault.Encrypt(ctx, tx, key, stored, c.Checker); err != nil {
			return err
		}
		if u.Set, err = consistency.Fields(c); err != nil {
			return err
		}
		return r.update(ctx, tx, u)
	})
}

// PreviewCluster returns the settings that [Registry.EditCluster] would store, with decrypted credentials.
func (r *Registry) PreviewCluster(
	svc naming.ServiceKey, name string, change func(*naming.Cluster) error,
) (naming.Cluster, error) {
	c, _, err := r.editedCluster(svc, name, change)
	return c, err
}

// editedCluster returns the settings of a cluster after a change, and its checker as it is stored.
func (r *Registry) editedCluster(
	svc naming.ServiceKey, name string, change func(*naming.Cluster) error,
) (c naming.Cluster, stored naming.Checker, err error) {
	s, _ := r.router.ServiceAt(svc, naming.InstanceKey{Cluster: name})
	c = *s.ClusterOf(name)
	stored = c.Checker
	c.Checker = r.vault.Decrypt(svc, name, stored)
	if err := change(&c); err != nil {
		return c, stored, err
	}
	return c, stored, checkLengths(c.Checker)
}
