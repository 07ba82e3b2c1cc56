package adminapi

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/request/paging"
)

func aiRoutes() []route {
	return []route{
		call(endpoint.ListMCPServers, access.ReadConfig, "MCP servers of a namespace",
			func(q *request, asked api.AIQuery, _ none) (api.List[api.AIEntry], error) {
				return q.listAI(q.Backend.AI.Servers, asked)
			}),
		call(endpoint.ListA2AAgents, access.ReadConfig, "Agents of a namespace",
			func(q *request, asked api.AIQuery, _ none) (api.List[api.AIEntry], error) {
				return q.listAI(q.Backend.AI.Agents, asked)
			}),
		call(endpoint.GetMCPServer, access.ReadConfig,
			"A version of an MCP server, with its tools, its endpoints and the configuration for a client",
			func(q *request, asked api.AIVersionQuery, _ none) (api.AIVersion, error) {
				return q.viewAI(q.Backend.AI.ViewServer, asked)
			}),
		call(endpoint.GetA2AAgent, access.ReadConfig, "A version of an agent, with its skills and its endpoints",
			func(q *request, asked api.AIVersionQuery, _ none) (api.AIVersion, error) {
				return q.viewAI(q.Backend.AI.ViewAgent, asked)
			}),
	}
}

// aiCaller returns a caller that calls no instance, so that no drain waits for it.
func (q *request) aiCaller() ai.Caller { return ai.Caller{Pass: q.Pass} }

// aiList is [ai.Catalog.Servers] or [ai.Catalog.Agents].
type aiList func(context.Context, ai.Caller, ai.Query) ([]*ai.Entry, error)

func (q *request) listAI(list aiList, asked api.AIQuery) (out api.List[api.AIEntry], _ error) {
	namespace := cmp.Or(asked.Namespace, naming.DefaultNamespace)
	size, after, err := paging.Read[string](asked.Page)
	if err := cmp.Or(err, naming.CheckNamespace(namespace)); err != nil {
		return out, err
	}
	if err := q.Allow(naming.ServiceKey{Namespace: namespace}); err != nil {
		return out, err
	}
	all, err := list(q.Context(), q.aiCaller(), ai.Query{Namespace: namespace, Name: asked.Search, Partial: true})
	if err != nil {
		return out, err
	}
	// After an import, several entries can have one name. Clients get the first of them.
	from := sort.Search(len(all), func(n int) bool { return all[n].Name > after })
	page, last := paging.After(all[from:], "", size, func(e *ai.Entry) string { return e.Name })
	out = api.List[api.AIEntry]{Items: make([]api.AIEntry, len(page)), Total: len(all), Next: paging.Cursor(last)}
	for n, e := range page {
		out.Items[n] = q.Backend.AI.Summary(e)
	}
	out.Items = slices.CompactFunc(out.Items, func(a, b api.AIEntry) bool { return a.Name == b.Name })
	return out, nil
}

func (q *request) viewAI(view ai.View, asked api.AIVersionQuery) (api.AIVersion, error) {
	asked.Namespace = cmp.Or(asked.Namespace, naming.DefaultNamespace)
	v, err := view(q.Context(), q.aiCaller(), asked, q.Visible())
	if missing, ok := errors.AsType[*ai.Error](err); ok {
		return v, &api.Error{Code: api.CodeNotFound, Text: missing.Text, Hint: "check the name and the namespace"}
	}
	return v, err
}

// countAI returns the number of entries in a namespace that the caller may read. It returns 0 if it cannot read their
// indexes: the list of namespaces must work during that failure, which is a problem of its own.
func (q *request) countAI(list aiList, namespace string) int {
	entries, _ := list(q.Context(), q.aiCaller(), ai.Query{Namespace: namespace})
	return len(entries)
}
