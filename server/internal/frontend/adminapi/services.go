package adminapi

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/paging"
	"rollcall/server/registry"
)

// Bounds of a list of services.
const (
	maxGroups      = 100     // in api.ServiceList
	maxSearchBytes = 4 << 10 // the text is compared with every service
)

func serviceListRoutes() []route {
	return []route{
		call("GET", "services", access.ReadService, "Services with their counts and states; q finds a name, an ip, an ip:port or key=value", listServices),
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
		query.Subscribers, out.Missing = q.Backend.Subscriptions.In(q.Context(), query.Namespace)
	}
	page := r.Services(query)
	if out.Groups = []string{}; query.Namespace != "" {
		out.Groups = r.Groups(query.Namespace, maxGroups, q.VisibleIn(query.Namespace, ""))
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
		page.Rows[n].Subscribers = query.Subscribers[k]
	}
	out.Items, out.Total, out.Counts = page.Rows, page.Total, page.Counts
	if page.Next != (registry.Position{}) {
		out.Next = paging.Cursor(servicesCursor{query.Sort, page.Next})
	}
	return out, nil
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
		return out, invalid("send one of "+strings.Join(api.ServiceStates(), ", "), "parameter state is %q", web.Printable(out.State))
	case !slices.Contains(api.ServiceSorts(), out.Sort):
		return out, invalid("send one of "+strings.Join(api.ServiceSorts(), ", "), "parameter sort is %q", web.Printable(out.Sort))
	case len(out.Search) > maxSearchBytes:
		return out, invalid("search for a shorter text", "parameter q has %d bytes: the limit is %d", len(out.Search), maxSearchBytes)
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
