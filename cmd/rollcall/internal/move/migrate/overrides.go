package migrate

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// addressKey identifies an instance as the endpoint for overrides does.
type addressKey struct{ address, cluster string }

// syncOverrides reconciles what operators have set for the instances of an ephemeral service.
func (r *run) syncOverrides(ctx context.Context, want, have service) error {
	if len(want.instances) == 0 {
		return nil
	}
	list, err := r.here.Call(ctx, endpoint.ListOverrides, api.ServiceNameOf(want.key), nil)
	if err != nil {
		return err
	}
	stored := make(map[addressKey]api.Override)
	for _, o := range list.Items {
		stored[addressKey{o.Address, o.Cluster}] = o.Override
	}
	for k, i := range want.instances {
		o := stored[addressKey{cli.HostPort(k.IP, k.Port), k.Cluster}]
		if r.Back {
			r.returnOverride(ctx, want, &have, i, o)
		} else {
			r.importOverride(ctx, want.key, have, i, o)
		}
	}
	if !r.Back && !r.writing {
		r.noteUncopied(want)
	}
	for _, instances := range []map[naming.InstanceKey]naming.Instance{want.instances, have.instances} {
		for k := range instances {
			delete(stored, addressKey{cli.HostPort(k.IP, k.Port), k.Cluster})
		}
	}
	for k := range stored {
		r.find(Subject{kindOverrides, want.key.Namespace, want.key.Grouped() + " " + k.address + " in cluster " + k.cluster}, ResultNotice,
			"Rollcall has an override for an instance that neither server has",
			"if it does not return, remove it with "+endpoint.ReplaceOverride.String())
	}
	return nil
}

// noteUncopied reports the values that are left to the application, although an operator may have set them.
func (r *run) noteUncopied(svc service) {
	weights, hasMetadata := make(map[float64]bool), false
	for _, i := range svc.instances {
		weights[i.Weight], hasMetadata = true, hasMetadata || len(i.Metadata) > 0
	}
	delete(weights, 0)
	if len(weights) > 1 {
		r.find(Subject{kindOverrides, svc.key.Namespace, svc.key.Grouped()}, ResultNotice,
			"its instances have different weights; after a move, each has the weight that it registers",
			"if operators have set them, repeat that with rollcall instance set after the move")
	}
	if hasMetadata && len(r.MetadataKeys) == 0 {
		r.metadataNotice.Do(func() {
			r.find(Subject{Kind: kindOverrides}, ResultNotice, "Nacos does not show which metadata of ephemeral instances operators have set",
				"if they have set any, name its keys with --override-metadata")
		})
	}
}

// overrideFor returns the override that keeps an instance out of traffic after its move, with some of its metadata.
func overrideFor(i naming.Instance, keys []string) api.Override {
	o := api.Override{By: naming.ByMigrate, Metadata: maps.Clone(i.Metadata)}
	maps.DeleteFunc(o.Metadata, func(key, _ string) bool { return !slices.Contains(keys, key) })
	if i.Weight == 0 {
		o.Weight = &i.Weight
	}
	if !i.Enabled {
		o.Enabled = &i.Enabled
	}
	return o
}

// importOverride prepares the move of an instance. It replaces only an override that a previous run has written.
func (r *run) importOverride(ctx context.Context, svc naming.ServiceKey, have service, i naming.Instance, stored api.Override) {
	s, address := instanceSubject(kindOverrides, svc, i.Key()), cli.HostPort(i.IP, i.Port)
	plain, keys, imported := naming.NewInstance(i.IP, i.Port), r.MetadataKeys, stored.By == naming.ByMigrate
	if imported {
		keys = slices.AppendSeq(slices.Clone(keys), maps.Keys(stored.Metadata))
	}
	next := overrideFor(i, keys)
	now, moved := have.instances[i.Key()]
	if !moved {
		now = *applied(stored, &plain)
	}
	unknownHere := !moved && !hasValues(stored)
	switch lacking, hidden := valuesDifference(*applied(next, &now), now), valuesDifference(i, *applied(stored, &i)); {
	case !hasValues(next) && !hasValues(stored):
	case imported || unknownHere:
		r.reconcile(s, valuesDifference(*applied(next, &plain), *applied(stored, &plain)), func() error {
			o := api.AddressOverride{Address: address, Cluster: i.Cluster, Override: next}
			return r.Rollcall.WithNewNamespace(endpoint.NamespaceImply).ReplaceOverride(ctx, api.ServiceNameOf(svc), o)
		})
	case lacking != "":
		r.find(s, ResultDifferent, "it has its own values in Rollcall, which stay: "+lacking,
			"set that value with rollcall instance set, or with "+endpoint.ReplaceOverride.String()+
				" while Rollcall does not list it")
	case hidden != "":
		r.find(s, ResultNotice, "an operator's override in Rollcall stays: "+hidden,
			"if it is obsolete: "+hint.Service("instance set", svc, hint.Quote(address), "--clear")+r.ServerFlags)
	default:
		r.count(kindOverrides, func(c *Count) { c.Equal++ })
	}
}

// returnOverride writes an override to Nacos, which accepts one for an absent instance, but does not show it.
func (r *run) returnOverride(ctx context.Context, svc service, have *service, i naming.Instance, o api.Override) {
	s := instanceSubject(kindOverrides, svc.key, i.Key())
	old, registered := have.instances[i.Key()]
	switch {
	case !hasValues(o):
		return
	case o.Drain != nil || !o.Expires.IsZero():
		r.find(s, ResultDifferent, "Nacos has no drains, and no overrides with an end", "end it, or set it without an end")
		return
	case !registered && traffic.Allowed(i.Pack()):
		r.find(s, ResultNotice, "it is left out, because Nacos would also apply it to the copy of a link, and hide a drain",
			"set it at the Nacos server when the instance has moved")
		return
	case !registered && r.accepted(s) && !r.writing:
		r.find(s, ResultNotice, "it is written, but Nacos shows it only with its instance",
			"if you put the instance back into traffic, do so at both sides")
		return
	}
	i.Metadata = o.Metadata // Nacos takes weight and enabled only together
	want := api.Override{Weight: &i.Weight, Enabled: &i.Enabled, Metadata: o.Metadata}
	r.reconcile(s, cmp.Or(missing(registered), valuesDifference(*applied(want, &old), old)), func() error {
		if !have.exists {
			if err := r.nacos.writeSettings(ctx, svc, false); err != nil {
				return err
			}
			have.exists = true
		}
		return r.nacos.api.Override(ctx, svc.key, i)
	})
}

func hasValues(o api.Override) bool {
	return o.Weight != nil || o.Enabled != nil || len(o.Metadata) > 0
}

func applied(o api.Override, i *naming.Instance) *naming.Instance {
	return (&naming.Override{Weight: o.Weight, Enabled: o.Enabled, Metadata: o.Metadata}).Apply(i.Pack()).Unpack()
}
