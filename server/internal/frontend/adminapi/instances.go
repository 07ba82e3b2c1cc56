package adminapi

import (
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/request/paging"
)

func instanceRoutes() []route {
	return []route{
		call("GET", "instances", access.ReadService, "The instances of a service, or of an address in all services, with their overrides and the causes of their health",
			listInstances, withoutLists),
		call("POST", "instances", access.Publish, "Register an instance; the answer shows an override that hides its values", registerInstance),
		call("PATCH", "instances", access.WriteService, "Change weight, enabled, single metadata keys, expiry or health of instances", changeInstances),
		call("DELETE", "instances", access.WriteService, "Deregister instances of any kind; a living client may register them again", deregisterInstances),
		call("GET", "overrides", access.ReadService, "The overrides of a service, those of absent instances included", listOverrides),
		call("PUT", "overrides", access.WriteService, "Replace or remove the override of an address, also before its instance registers", replaceOverride),
		formStyle(inQuery, "DELETE", prefix+"instance", access.WriteService, "Deregister an instance, or fail if that has no effect", removeInstance),
	}
}

func listInstances(q *request, query api.InstanceQuery, _ none) (list api.List[api.Instance], err error) {
	if err := q.RequireLists(); err != nil { // only now is the service known
		return list, err
	}
	svc, err := q.serviceScope(query.ServiceName, query.Address)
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
	found, err := q.listedInstances(svc, f)
	if err != nil {
		return list, err
	}
	found = slices.DeleteFunc(found, func(i api.Instance) bool { return !strings.Contains(i.Address, query.Search) })
	// Sorting pointers with prepared keys costs a fraction of sorting the instances.
	type keyed struct {
		key      string
		instance *api.Instance
	}
	all := make([]keyed, len(found))
	for n := range found {
		all[n] = keyed{fmt.Sprintf("%s %s %05d", found[n].Cluster, found[n].IP, found[n].Port), &found[n]}
		if i := &found[n]; svc.Name == "" {
			all[n].key = strings.Join([]string{i.Namespace, i.Group, i.Service, all[n].key}, "\x00")
		}
	}
	page, err := paging.List(all, query.Page, func(k keyed) string { return k.key })
	if err != nil {
		return list, err
	}
	list = api.List[api.Instance]{Items: make([]api.Instance, len(page.Items)), Total: page.Total, Next: page.Next}
	for n, k := range page.Items {
		list.Items[n] = *k.instance
	}
	list.Missing = q.Backend.Instances.CompleteAll(q.Context(), list.Items)
	return list, nil
}

// listedInstances returns the instances of a result of serviceScope that pass a filter.
func (q *request) listedInstances(scope naming.ServiceKey, f selection.Filter) ([]api.Instance, error) {
	if scope.Name == "" {
		return q.Backend.Instances.SelectAt(scope, f, q.Visible()), nil
	}
	found, exists := q.Backend.Instances.Select(scope, f)
	if !exists {
		return nil, q.noSuchService(scope)
	}
	return found, nil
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

type instanceQuery struct {
	Service   string  `query:"serviceName,required"`
	IP        string  `query:"ip,required"`
	Port      decimal `query:"port,required"`
	Group     string  `query:"groupName"`
	Namespace string  `query:"namespaceId"`
	Cluster   string  `query:"clusterName"`
}

// removeInstance deregisters an instance, in any spelling of its address.
func removeInstance(q *request, query instanceQuery) (plainText, error) {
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
