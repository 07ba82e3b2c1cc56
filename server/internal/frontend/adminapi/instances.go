package adminapi

import (
	"cmp"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/request/paging"
	"rollcall/server/internal/service/instances"
)

func instanceRoutes() []route {
	return []route{
		call(endpoint.ListInstances, access.ReadService,
			"The instances of a service, of an address, or with namespace=* of all services, with their "+
				"overrides and the causes of their health", listInstances, withoutLists),
		call(endpoint.AddInstance, access.Publish,
			"Register an instance; the answer shows an override that hides its values", registerInstance),
		call(endpoint.ChangeInstances, access.WriteService,
			"Change weight, enabled, single metadata keys, expiry or health of instances", changeInstances),
		call(endpoint.RemoveInstances, access.WriteService,
			"Deregister instances of any kind; a living client may register them again", deregisterInstances),
		call(endpoint.ApplySteps, access.WriteService,
			"Change, drain, undrain or deregister instances of several services; one refusal refuses all", applySteps),
		call(endpoint.ListOverrides, access.ReadService,
			"The overrides of a service, those of absent instances included", listOverrides),
		call(endpoint.ReplaceOverride, access.WriteService,
			"Replace or remove the override of an address, also before its instance registers", replaceOverride),
		formStyle(inQuery, endpoint.RemoveHTTPInstance, access.WriteService,
			"Deregister an instance, or fail if that has no effect", removeInstance),
	}
}

func listInstances(q *request, query api.InstanceQuery, _ none) (list api.List[api.Instance], err error) {
	if err := q.RequireLists(); err != nil { // only now is the service known
		return list, err
	}
	svc, err := q.instanceScope(query.InstanceFilter)
	if err != nil {
		return list, err
	}
	f, err := selection.Parse(query.InstanceFilter)
	if err != nil {
		return list, err
	}
	if query.Consistent {
		if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
			return list, err
		}
	}
	page := instances.PageQuery{Within: svc, Visible: q.Visible(), Filter: f, Search: query.Search}
	if page.Size, page.After, err = paging.Read[string](query.Page); err != nil {
		return list, err
	}
	list, exists := q.Backend.Instances.Page(page)
	if !exists {
		return list, q.noSuchService(svc)
	}
	list.Next, list.Missing = paging.Cursor(list.Next), q.Backend.Instances.CompleteAll(q.Context(), list.Items)
	return list, nil
}

// instanceScope is serviceScope that also accepts all services of all namespaces.
func (q *request) instanceScope(f api.InstanceFilter) (naming.ServiceKey, error) {
	if f.Namespace != api.AllNamespaces || f.Service != "" {
		return q.serviceScope(f.ServiceName, f.Address)
	}
	k := naming.ServiceKey{Group: f.Group}
	if err := naming.CheckGroup(cmp.Or(k.Group, naming.DefaultGroup)); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}

// instanceFilter reads a filter, and checks the caller's permission for its service.
func (q *request) instanceFilter(filter api.InstanceFilter) (naming.ServiceKey, selection.Filter, error) {
	svc, err := q.allowedService(filter.ServiceName)
	if err != nil {
		return svc, selection.Filter{}, err
	}
	f, err := selection.Parse(filter)
	return svc, f, err
}

// removeInstance deregisters an instance, in any spelling of its address.
func removeInstance(q *request, query endpoint.InstanceAddress) (plainText, error) {
	svc, err := q.formService(query.Namespace, query.Group, query.Service)
	if err != nil {
		return "", err
	}
	k := naming.InstanceKey{Cluster: orDefault(query.Cluster, naming.DefaultCluster)}
	if k.Port, err = naming.ParsePort(string(query.Port)); err != nil {
		return "", err
	}
	if k.IP, err = naming.RegisteredIP(q.Backend.Registry, svc, query.IP, k.Port); err != nil {
		return "", err
	}
	if err := naming.CheckClusters(k.Cluster); err != nil {
		return "", err
	}
	return done, q.Backend.Registry.Remove(q.Context(), svc, k)
}
