package migrate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

// createdNamespaces returns the namespaces by id, without the default one.
func (g *registry) createdNamespaces(ctx context.Context) (map[string]nacos.Namespace, error) {
	all := make(map[string]nacos.Namespace)
	defer delete(all, naming.DefaultNamespace)
	if !g.rollcall {
		list, err := g.api.Namespaces(ctx)
		for _, n := range list {
			all[n.ID] = n
		}
		return all, err
	}
	list, err := g.All(ctx, endpoint.ListNamespaces, api.Page{})
	for _, n := range list.Items {
		if n.Created {
			all[n.ID] = nacos.Namespace{ID: n.ID, Name: n.Name, Description: n.Description}
		}
	}
	return all, err
}

// syncNamespaces reconciles the created namespaces, and returns the ids of all whose content is migrated.
func (r *run) syncNamespaces(ctx context.Context) []string {
	want, err := r.source.createdNamespaces(ctx)
	if err != nil {
		r.abort(err)
		return nil
	}
	have, err := r.target.createdNamespaces(ctx)
	if err != nil {
		r.abort(err)
		return nil
	}
	ids := []string{r.Namespace}
	if r.Namespace == "" {
		ids = slices.Concat(slices.Collect(maps.Keys(want)), r.usedNamespaces(ctx), []string{naming.DefaultNamespace})
		ids = append(ids, r.vanishedNamespaces(ctx, ids)...)
	} else if _, created := want[r.Namespace]; !created && r.Namespace != naming.DefaultNamespace && r.isUnused(ctx, r.Namespace) {
		r.abort(fmt.Errorf("%s has no namespace %s: --namespace takes the id of a namespace, not its name", r.source.address, r.Namespace))
		return nil
	}
	var valid []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		s := Subject{Kind: kindNamespaces, Name: id}
		if err := naming.CheckNamespace(id); err != nil {
			r.find(s, ResultDifferent, err.Error(), "move its applications to a namespace with a valid id")
			continue
		}
		valid = append(valid, id)
		if n, created := want[id]; created {
			old, exists := have[id]
			difference := cmp.Or(missing(exists), differs("name", n.Name, old.Name), differs("description", n.Description, old.Description))
			changedHere := exists &&
				r.trackLocalChange(r.loadBaseline(ctx, id), s, difference, false, old.Name, old.Description)
			if changedHere {
				r.find(s, ResultDifferent, "it was changed in Rollcall, and stays: "+difference, "make it equal at either server")
				continue
			}
			r.reconcile(s, difference, func() error { return r.target.api.WriteNamespace(ctx, n, exists) })
		}
	}
	return valid
}

// itemNamespace marks the baseline of a namespace whose persistent instances a run without --namespace has found at
// the source. Other namespaces can be from a second source. It is stored, and so must not change.
const itemNamespace = "namespace"

// vanishedNamespaces returns the namespaces of Rollcall that the source had in a previous run, and no longer lists.
// They can still have its persistent instances.
func (r *run) vanishedNamespaces(ctx context.Context, listed []string) (ids []string) {
	if r.Back {
		return nil
	}
	all, err := r.here.namespacesOfRollcall(ctx)
	if err != nil {
		r.abort(err)
	}
	for _, id := range all {
		switch {
		case slices.Contains(listed, id):
		case r.loadBaseline(ctx, id).wasSynced(itemNamespace):
			ids = append(ids, id)
		default:
			delete(r.baselines, id) // saving it would drop its entries as unused
		}
	}
	return ids
}

// isUnused reports whether the source is known to have neither services nor configurations in a namespace.
func (r *run) isUnused(ctx context.Context, id string) bool {
	services, err := r.source.api.Services(ctx, id)
	if err != nil || len(services) > 0 {
		return false
	}
	configs, err := r.source.NacosReader(id).List(ctx)
	return err == nil && len(configs) == 0
}

// NamespacesOfConfigs returns the ids of the namespaces in which a server has configurations, whether or not they were
// created. It may return others too, and reads all configurations of Nacos 2.
func NamespacesOfConfigs(ctx context.Context, admin *admin.Client, address string) (ids []string, err error) {
	// Rollcall is asked first, because it would refuse and report a writer's call of the Nacos admin API.
	if ids, err := (&registry{Client: admin}).namespacesOfRollcall(ctx); err == nil {
		return ids, nil
	}
	g, err := openNacos(ctx, admin, address)
	if err != nil {
		return nil, err
	}
	return g.api.NamespacesOfConfigs(ctx)
}

// usedNamespaces returns the ids of the namespaces with services or configurations. Nacos lists only created ones.
func (r *run) usedNamespaces(ctx context.Context) (ids []string) {
	type search func(context.Context) ([]string, error)
	searches := []search{r.source.api.NamespacesOfConfigs, r.source.api.NamespacesOfServices}
	if r.source.rollcall {
		searches = []search{r.source.namespacesOfRollcall}
	}
	for _, search := range searches {
		found, err := search(ctx)
		ids = append(ids, found...)
		if err != nil {
			r.abortIfUnanswered(err)
			r.find(Subject{Kind: kindNamespaces}, ResultUnknown, "namespaces that were never created may be left out: "+err.Error(),
				"run the command as an administrator, or with --namespace for each of them")
		}
	}
	return ids
}

func (g *registry) namespacesOfRollcall(ctx context.Context) (ids []string, err error) {
	list, err := g.All(ctx, endpoint.ListNamespaces, api.Page{})
	for _, n := range list.Items {
		ids = append(ids, n.ID)
	}
	return ids, err
}
