package migrate

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

// syncServices reconciles the services of a namespace. If only is not nil, it selects them by their grouped names.
func (r *run) syncServices(ctx context.Context, namespace string, only map[string]bool) {
	keys, err := r.source.api.Services(ctx, namespace)
	var targetKeys []naming.ServiceKey
	if err == nil {
		targetKeys, err = r.target.api.Services(ctx, namespace)
	}
	if err != nil {
		r.unreadable(Subject{Kind: kindServices, Namespace: namespace}, err)
		return
	}
	keys = slices.DeleteFunc(keys, r.configs.Unpublished())
	if r.Back || !r.configs.IsComplete() { // otherwise the copied addresses of what is unpublished count as removed
		targetKeys = slices.DeleteFunc(targetKeys, r.configs.Unpublished())
	}
	listed := make(map[naming.ServiceKey]bool)
	for _, k := range targetKeys {
		listed[k] = true
	}
	keys = slices.DeleteFunc(keys, func(k naming.ServiceKey) bool { return only != nil && !only[k.Grouped()] })
	each(ctx, r, "services", keys, func(k naming.ServiceKey) {
		if err := r.syncService(ctx, k, listed[k]); err != nil {
			r.unreadable(Subject{kindServices, namespace, k.Grouped()}, err)
		}
	})
	if r.writing {
		return
	}
	for _, k := range keys {
		delete(listed, k)
	}
	each(ctx, r, "services of the target", slices.Collect(maps.Keys(listed)), func(k naming.ServiceKey) {
		switch have, err := r.target.readService(ctx, k); {
		case err == nil:
			r.findRemoved(service{}, have)
		case !errors.Is(err, errors.ErrUnsupported): // 404: it has expired since the list
			r.unreadable(Subject{kindServices, namespace, k.Grouped()}, err)
		}
	})
}

// repeatWrites passes again over the services whose persistent instances were written since a count of writes: an
// override at the target outlasts a registration, and shows only after it.
func (r *run) repeatWrites(ctx context.Context, namespace string, before int) {
	if !r.awaitTarget(ctx, before) {
		return
	}
	only := make(map[string]bool)
	for s := range r.written {
		if s.Kind == kindInstances && s.Namespace == namespace {
			name, _, _ := strings.Cut(s.Name, " ")
			only[name] = true
		}
	}
	before, r.repeating = r.writes, true
	r.syncServices(ctx, namespace, only)
	r.repeating = false
	r.awaitTarget(ctx, before)
}

func (r *run) syncService(ctx context.Context, k naming.ServiceKey, listed bool) error {
	s := Subject{kindServices, k.Namespace, k.Grouped()}
	if err := naming.CheckKey(k); err != nil {
		r.find(s, ResultDifferent, err.Error(), "rename the service before it moves")
		return nil
	}
	want, err := r.source.readService(ctx, k)
	if err != nil {
		return err
	}
	var have service
	if listed {
		if have, err = r.target.readService(ctx, k); err != nil {
			return err
		}
	}
	r.checkAdmission(want, have)
	r.findRemoved(want, have)
	r.noteAgentEndpoints(want)
	switch {
	case len(want.copies) > 0 && len(want.instances) == 0 && !want.configured(): // only a link has created it at the source
		return r.syncOverrides(ctx, want, have)
	case have.hasKind() && want.hasKind() && have.ephemeral != want.ephemeral:
		r.find(s, ResultDifferent, differs("ephemeral", want.ephemeral, have.ephemeral), "remove the service at one of the servers")
		return nil
	case want.configured() || have.configured():
		difference, custom := want.settingsDifference(have), have.hasSettings()
		state := []any{have.settings.ProtectThreshold, have.settings.Metadata, have.settings.Selector.Expression}
		mayBeEdited := custom || have.isDurable()
		protected := mayBeEdited && r.protectLocalChange(k, s, difference, custom, state...)
		if protected {
			break
		}
		r.reconcile(s, difference, func() error { return r.target.writeSettings(ctx, want, have.exists) })
		have.exists = have.exists || r.accepted(s)
	}
	for name := range want.clusters { // before the instances, so that no default check judges those
		r.syncCluster(ctx, want, have, name)
	}
	if want.ephemeral {
		return r.syncOverrides(ctx, want, have)
	}
	r.syncInstances(ctx, want, have)
	return nil
}

// configured reports whether an operator has changed the settings of the service or of a cluster.
func (s service) configured() bool {
	for _, c := range s.clusters {
		if c.configured() {
			return true
		}
	}
	return s.hasSettings()
}

func (s service) hasSettings() bool {
	set := s.settings
	return set.ProtectThreshold != 0 || len(set.Metadata) > 0 || cmp.Or(set.Selector.Type, "none") != "none"
}

// isDurable reports whether the settings of a service cannot have expired, so that only an operator can have reset them.
func (s service) isDurable() bool { return !s.ephemeral && len(s.instances) > 0 }

func (s service) hasKind() bool { return len(s.instances) > 0 || len(s.copies) > 0 || s.configured() }

func (s service) settingsDifference(have service) string {
	a, b := s.settings, have.settings
	return cmp.Or(missing(have.exists),
		differs("protectThreshold", float32(a.ProtectThreshold), float32(b.ProtectThreshold)), // Nacos has 32 bits
		differs("metadata", a.Metadata, b.Metadata),
		differs("selector", cmp.Or(a.Selector.Type, "none"), cmp.Or(b.Selector.Type, "none")),
		differs("selector", a.Selector.Expression, b.Selector.Expression))
}

func instanceSubject(kind string, svc naming.ServiceKey, k naming.InstanceKey) Subject {
	return Subject{kind, svc.Namespace, svc.Grouped() + " " + cli.HostPort(k.IP, k.Port) + " in cluster " + k.Cluster}
}

// syncInstances reconciles the instances of a persistent service.
func (r *run) syncInstances(ctx context.Context, want, have service) {
	for k, i := range want.instances {
		s := instanceSubject(kindInstances, want.key, k)
		admitted := r.checkInstance(s, i)
		if !admitted {
			continue
		}
		old, exists := have.instances[k]
		difference := cmp.Or(missing(exists), valuesDifference(i, old))
		var health string
		if want.clusters[k.Cluster].Checker["type"] == naming.CheckNone {
			health = differs("healthy", i.Healthy, old.Healthy)
		}
		setHealthy := old.Healthy && have.clusters[k.Cluster].Checker["type"] == naming.CheckNone
		state := []any{old.Weight, old.Enabled, old.Metadata, setHealthy}
		protected := r.protectLocalChange(want.key, s, cmp.Or(difference, health), exists, state...)
		if protected {
			continue
		}
		r.reconcile(s, cmp.Or(difference, health), func() error {
			if !r.repeating || !exists {
				return r.target.api.Register(ctx, want.key, i)
			}
			if difference != "" {
				if err := r.target.api.Override(ctx, want.key, i); err != nil || health == "" {
					return err
				}
			}
			return r.target.api.SetHealth(ctx, want.key, i)
		})
	}
}

// findRemoved reports the persistent instances that only the target has. One that both sides have had is an obstacle.
func (r *run) findRemoved(want, have service) {
	svc, base := have.key, r.baselines[have.key.Namespace]
	addresses := make(map[string]bool)
	for k := range want.instances {
		addresses[k.Address()] = true
	}
	for k, i := range have.instances {
		if i.Ephemeral {
			continue
		}
		s := instanceSubject(kindInstances, svc, k)
		_, atSource := want.instances[k]
		base.retain(itemNamespace)
		if atSource && r.Namespace == "" {
			base.markSynced(itemNamespace)
		}
		switch known := base.wasSynced(s); {
		case atSource:
			if r.Back && !known { // in the other direction, protectLocalChange records it with its values
				base.markSynced(s)
			}
		case !known, r.DryRun && addresses[k.Address()]: // a registration in another cluster replaces it
			r.find(s, ResultNotice, "it is only at the target", "deregister it there if it is obsolete")
		case r.Back:
			r.find(s, ResultDifferent, "it was removed in Rollcall", removeAtNacos)
		default:
			deregister := r.command("instance deregister", svc.Grouped(), cli.HostPort(k.IP, k.Port),
				"-n", svc.Namespace, "--cluster", k.Cluster)
			r.find(s, ResultDifferent, "it "+removedAtSource+", and is still registered in Rollcall",
				"register it at the source again if it is still in use, or run "+deregister)
		}
	}
}

func valuesDifference(want, have naming.Instance) string {
	return cmp.Or(differs("weight", want.Weight, have.Weight), differs("enabled", want.Enabled, have.Enabled),
		differs("metadata", want.Metadata, have.Metadata))
}
