package adminapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/nearest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/paging"
	"rollcall/server/internal/service/registry"
)

// Bounds of a list of services.
const (
	maxGroups      = 100     // in api.ServiceList
	maxSearchBytes = 4 << 10 // the text is compared with every service
)

func serviceListRoutes() []route {
	return []route{
		call(endpoint.ListServices, access.ReadService,
			"Services with their counts and states; q finds a name, an ip, an ip:port or key=value", listServices),
	}
}

// servicesCursor is the content of the parameter after.
type servicesCursor struct {
	Sort string
	registry.Position
}

func listServices(q *request, asked api.ServicesQuery, _ none) (out api.ServiceList, err error) {
	query, err := q.serviceQuery(asked)
	if err != nil {
		return out, err
	}
	r := q.Backend.Registry
	if asked.Consistent {
		if err := r.AwaitConsistent(q.Context()); err != nil {
			return out, err
		}
	}
	if query.Sort == api.SortSubscribers {
		query.Subscribers, out.Missing = q.Backend.Subscriptions.In(q.Context(), query.Namespace, asked.After)
	}
	problems := q.Backend.Overview.Latest.OfServices()
	if query.Sort == api.SortFailing {
		query.Outages, query.Losing = q.Backend.Overview.Outages(), losing(problems)
	}
	page := r.Services(query)
	if out.Groups = []string{}; query.Namespace != "" {
		visible := q.VisibleIn(query.Namespace, "")
		out.Groups = r.Groups(query.Namespace, maxGroups, visible)
		for k := range query.Outages {
			if k.Namespace == query.Namespace && visible.Shows(k) {
				out.Groups = append(out.Groups, k.Group)
			}
		}
		slices.Sort(out.Groups)
		out.Groups = slices.Compact(out.Groups)
		out.Groups = out.Groups[:min(len(out.Groups), maxGroups)]
		if len(out.Groups) == 0 && !q.namespaceExists(query.Namespace) {
			return out, q.noSuchNamespace(query.Namespace)
		}
	}
	keys := make([]naming.ServiceKey, len(page.Rows))
	for n, row := range page.Rows {
		keys[n] = row.ServiceKey()
	}
	if query.Sort != api.SortSubscribers {
		query.Subscribers, out.Missing = q.Backend.Subscriptions.Of(q.Context(), keys)
	}
	for n, k := range keys {
		page.Rows[n].Subscribers, page.Rows[n].Problems = query.Subscribers[k], problems[k]
	}
	out.Items, out.Total, out.Counts = page.Rows, page.Total, page.Counts
	if page.Next != (registry.Position{}) {
		out.Next = paging.Cursor(servicesCursor{query.Sort, page.Next})
	}
	return out, nil
}

// losing returns the numbers of lost or restarting instances of the services that have some.
func losing(problems map[naming.ServiceKey][]api.ServiceProblem) map[naming.ServiceKey]int {
	counts := make(map[naming.ServiceKey]int)
	for k, all := range problems {
		for _, p := range all {
			if p.Count > counts[k] {
				counts[k] = p.Count
			}
		}
	}
	return counts
}

// serviceQuery validates a query, and limits it to the services that the caller may read.
func (q *request) serviceQuery(asked api.ServicesQuery) (out registry.ServiceQuery, err error) {
	out = registry.ServiceQuery{Group: asked.Group, Search: asked.Search, State: asked.State, Sort: cmp.Or(asked.Sort, api.SortName)}
	if asked.Namespace != api.AllNamespaces {
		out.Namespace = cmp.Or(asked.Namespace, naming.DefaultNamespace)
		if err := naming.CheckNamespace(out.Namespace); err != nil {
			return out, err
		}
	}
	if out.Group != "" {
		if err := naming.CheckGroup(out.Group); err != nil {
			return out, err
		}
	}
	switch {
	case out.State != "" && !slices.Contains(api.ServiceStates(), out.State):
		return out, badValue("state", "send one of "+strings.Join(api.ServiceStates(), ", "),
			"parameter state is %q", web.Printable(out.State))
	case !slices.Contains(api.ServiceSorts(), out.Sort):
		return out, badValue("sort", "send one of "+strings.Join(api.ServiceSorts(), ", "), "parameter sort is %q", web.Printable(out.Sort))
	case len(out.Search) > maxSearchBytes:
		return out, tooLong("q", maxSearchBytes, "search for a shorter text",
			"parameter q has %d bytes: the limit is %d", len(out.Search), maxSearchBytes)
	}
	size, cursor, err := paging.Read[servicesCursor](asked.Page)
	if err != nil {
		return out, err
	}
	if asked.After != "" && cursor.Sort != out.Sort {
		e := paging.InvalidCursor(asked.Page)
		e.Hint += ", with the same sort"
		return out, e
	}
	out.Size, out.After, out.Visible = size, cursor.Position, q.VisibleIn(out.Namespace, out.Group)
	return out, q.Allow(naming.ServiceKey{Namespace: out.Namespace, Group: out.Group})
}

// allowedService returns the key of a service, if it is valid and the caller has the route's permission for it.
func (q *request) allowedService(name api.ServiceName) (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: cmp.Or(name.Namespace, naming.DefaultNamespace), Group: cmp.Or(name.Group, naming.DefaultGroup), Name: name.Service}
	if k.Name == "" {
		return k, missingValue("service", "name a service; "+endpoint.ListServices.String()+" lists them",
			"parameter service is missing")
	}
	if err := naming.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}

// serviceScope is allowedService for a request that may name an address instead of a service. The key then has no name, and an
// empty namespace or group stands for all. The caller must leave out the services that are not visible.
func (q *request) serviceScope(name api.ServiceName, address string) (naming.ServiceKey, error) {
	if name.Service != "" || address == "" {
		return q.allowedService(name)
	}
	k := name.ServiceKey()
	return k, naming.CheckKey(naming.ServiceKey{
		Namespace: cmp.Or(k.Namespace, naming.DefaultNamespace), Group: cmp.Or(k.Group, naming.DefaultGroup), Name: "any",
	})
}

// maxElsewhere is the number of namespaces and groups that a hint lists.
const maxElsewhere = 3

// noSuchService returns the error for an unknown service. Its hint says where the name exists, or else the
// nearest name, among the services that the caller may read. It examines every service.
func (q *request) noSuchService(svc naming.ServiceKey) *api.Error {
	e := &api.Error{
		Code: api.CodeNotFound, Text: fmt.Sprintf("there is no service %s in group %s of namespace %s", svc.Name, svc.Group, svc.Namespace),
		Hint: "check the name, the group and the namespace (an id, not a name): rollcall service list shows the services",
	}
	place := func(k naming.ServiceKey) string { return "group " + k.Group + " of namespace " + k.Namespace }
	var elsewhere, names []string
	groups := make(map[string]string) // the first group of each name in the namespace
	for _, k := range q.Backend.Registry.Search(naming.Search{Visible: q.Visible()}) {
		switch {
		case k.Name == svc.Name:
			elsewhere = append(elsewhere, place(k))
		case k.Namespace == svc.Namespace && groups[k.Name] == "":
			names, groups[k.Name] = append(names, k.Name), k.Group
		}
	}
	if name := nearest.Typo(svc.Name, names, 1); name != "" {
		e.Hint = "did you mean " + name + " in " + place(naming.ServiceKey{Namespace: svc.Namespace, Group: groups[name]}) + "?"
	}
	if more := len(elsewhere) - maxElsewhere; more > 0 {
		elsewhere = append(elsewhere[:maxElsewhere], fmt.Sprintf("%d more", more))
	}
	if elsewhere != nil {
		e.Hint = "the name exists in " + strings.Join(elsewhere, ", ")
	}
	return e
}
