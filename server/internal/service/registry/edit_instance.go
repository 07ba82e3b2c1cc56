package registry

import (
	"context"
	"reflect"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// InstanceEdit is an operator's change of single values of an instance. nil values do not change.
type InstanceEdit struct {
	Clear    bool     // first remove the override, and a health that an operator has set
	Reset    []string // likewise for single values; see api.InstanceChange
	Weight   *float64
	Enabled  *bool
	Until    *time.Time         // see [naming.Change]
	Metadata map[string]*string // a nil value removes its key
	Healthy  *bool
}

// PreparedEdit is an [InstanceEdit] of a valid size. The work that is the same for all instances is done.
type PreparedEdit struct {
	InstanceEdit
	reset   map[string]bool     // the names of Reset, except for keys of metadata
	removed map[string]bool     // the keys that Reset and Metadata remove from an override
	values  []consistency.Field // that the edit sets
}

// PrepareEdit validates what does not depend on an instance. Call it once for all instances of a request.
func (r *Registry) PrepareEdit(e InstanceEdit) (*PreparedEdit, error) {
	if len(e.Reset) > maxRemovals {
		return nil, naming.TooMany("reset", len(e.Reset), "names", maxRemovals)
	}
	if e.Weight != nil {
		if err := naming.CheckWeight(*e.Weight); err != nil {
			return nil, err
		}
	}
	entries, remove, err := splitMetadata(e.Metadata, r.cfg.MetadataLimit)
	if err != nil {
		return nil, err
	}
	values, err := consistency.Fields(naming.Change{Weight: e.Weight, Enabled: e.Enabled, Until: e.Until})
	if err != nil {
		return nil, err
	}
	p := &PreparedEdit{
		InstanceEdit: e, reset: make(map[string]bool), removed: setOf(remove), values: append(values, entries...),
	}
	for _, name := range e.Reset {
		if key, isKey := strings.CutPrefix(name, "metadata."); isKey {
			p.removed[key] = true
		} else {
			p.reset[name] = true
		}
	}
	return p, nil
}

// CheckEdit returns the error for which [Registry.Edit] would refuse an instance, judged by this node's data.
func (r *Registry) CheckEdit(svc naming.ServiceKey, k naming.InstanceKey, e *PreparedEdit) error {
	_, _, err := r.planEdit(svc, k, e)
	return err
}

// Edit changes the override and the health of an instance. An override cannot hide a published key, so
// Edit removes such a key from the registration of a persistent instance, and refuses it for an ephemeral one.
func (r *Registry) Edit(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey, e *PreparedEdit,
) error {
	if err := tx.Include(consistency.ServiceScope(svc)); err != nil {
		return err
	}
	i, change, err := r.planEdit(svc, k, e)
	if err != nil {
		return err
	}
	if kept := withoutRemoved(i, e.InstanceEdit); !i.Ephemeral && !kept.Equal(i) {
		p := consistency.Publication{
			Service: svc, Publisher: k.Address(), Instances: []*naming.Registration{kept},
			Cause: consistency.CauseOperator, Actor: consistency.ActorOf(ctx),
		}
		if err := r.registerPersistent(ctx, tx, p); err != nil {
			return err
		}
		i = kept
	}
	if !change.empty() && !r.overrideStays(svc, i, change) {
		if err := r.changeOverride(ctx, tx, svc, i, change); err != nil {
			return err
		}
	}
	verdict := r.router.Record(consistency.VerdictKey(svc, k))
	switch old := consistency.ReadVerdict(verdict.Value); {
	case e.Healthy != nil && old.Operator && old.Healthy == *e.Healthy:
	case e.Healthy != nil:
		return r.setHealth(ctx, tx, svc, k, *e.Healthy)
	case (e.Clear || e.reset["healthy"]) && old.Operator:
		return tx.Update(ctx, consistency.Update{RecordKey: verdict.RecordKey, Delete: true, IfVersion: &verdict.Version})
	}
	return nil
}

// overrideStays reports whether a change leaves an override as it is. A write would still make a line in the audit.
func (r *Registry) overrideStays(svc naming.ServiceKey, i *naming.Registration, c overrideChange) bool {
	u, err := r.overrideUpdate(svc, i, c)
	if err != nil {
		return false
	}
	stored := r.router.Record(u.RecordKey).Value
	value, err := u.Apply(stored)
	old, now := readOverride(stored), readOverride(value)
	if len(old.Metadata)+len(now.Metadata) == 0 {
		now.Metadata = old.Metadata
	}
	staysAbsent := stored == nil && !now.HasValues()
	return err == nil && (staysAbsent || reflect.DeepEqual(old, now))
}

// planEdit validates an edit. It returns the published instance and the change of its override.
func (r *Registry) planEdit(
	svc naming.ServiceKey, k naming.InstanceKey, e *PreparedEdit,
) (_ *naming.Registration, c overrideChange, _ error) {
	s, _ := r.router.ServiceAt(svc, k)
	i := s.Find(k)
	if i == nil {
		text := "has no instance " + k.Address() + " in cluster " + k.Cluster
		return nil, c, instanceError(naming.FaultInstanceUnknown, naming.RuleUnknown, "address", svc, k, text)
	}
	i = published(&s, i)
	if err := e.conflict(&s, i); err != nil {
		return nil, c, err
	}
	c = e.change(s.Overrides[k].Drain() != nil)
	u, err := r.overrideUpdate(svc, i, c)
	if err != nil {
		return nil, c, err
	}
	return i, c, r.roomForRecord(u)
}

// conflict returns an error if an edit cannot take effect on a published instance.
func (e InstanceEdit) conflict(s *naming.Service, i *naming.Registration) error {
	refuse := func(field, value, text string) error {
		return &naming.InvalidError{Fault: naming.FaultKind, Rule: naming.RuleConflict, Field: field, Value: value, Text: text}
	}
	at, o := i.Key().Address(), s.OverrideOf(i)
	if o == nil || e.Clear {
		o = new(naming.Override)
	}
	expires := e.Until != nil && !e.Until.IsZero()
	setsValues := e.Weight != nil || e.Enabled != nil || len(e.Metadata) > 0
	switch check := s.ClusterOf(i.Cluster).Checker.Type; {
	case e.Healthy != nil && i.Ephemeral:
		return refuse("healthy", "", "healthy cannot be set for "+at+": it is ephemeral, so its client decides. "+
			"Disable or drain it to take it out of traffic")
	case e.Healthy != nil && check != naming.CheckNone:
		return refuse("healthy", "", "healthy cannot be set for "+at+": a "+check+" check decides in cluster "+i.Cluster+
			". Turn it off first with rollcall checks set --type none")
	case expires && !setsValues && !o.HasValues():
		return refuse("expiresInMs", "", at+" has no override that could expire: set weight, enabled or metadata too")
	}
	for key := range i.Metadata.All() {
		_, overridden := o.Metadata[key]
		switch {
		case !e.removes(key):
		case i.Ephemeral && !overridden:
			return refuse("metadata", naming.Clip(key), "metadata "+naming.Clip(key)+" cannot be removed from "+at+
				": its client publishes it. Set another value, or change the client")
		case !i.Ephemeral && expires:
			return refuse("expiresInMs", naming.Clip(key), "metadata "+naming.Clip(key)+" is part of the registration of "+at+
				", so its removal cannot expire: remove it without an expiry")
		}
	}
	return nil
}

// removes reports whether Metadata removes a key.
func (e InstanceEdit) removes(key string) bool {
	value, named := e.Metadata[key]
	return named && value == nil
}

// change returns what an edit does to an override.
func (e *PreparedEdit) change(drained bool) overrideChange {
	var fields []consistency.Field
	if e.Clear {
		fields = removed("weight", "enabled", "metadata", "until", "drained")
	}
	if e.reset["weight"] {
		fields = append(fields, removed("weight")...)
	}
	if e.reset["enabled"] {
		path := []string{"enabled"}
		if drained {
			path = []string{"drained", "enabled"}
		}
		fields = append(fields, consistency.Field{Path: path})
	}
	return overrideChange{removed: e.removed, fields: append(fields, e.values...)}
}

// withoutRemoved returns an instance without the keys that an edit removes.
func withoutRemoved(i *naming.Registration, e InstanceEdit) *naming.Registration {
	return i.With(func(c *naming.Registration) { c.Metadata = i.Metadata.Without(e.removes) })
}
