package adminapi

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/request/paging"
	"rollcall/server/internal/service/drain"
)

func callerRoutes() []route {
	return []route{
		call(endpoint.ListSubscribers, access.ReadService,
			"Subscribers of a service on all nodes, the outdated ones first", listSubscribers),
		call(endpoint.GetHolders, access.ReadService, "Clients that still have an instance in their lists", listHolders),
		call(endpoint.WaitForHolders, access.ReadService,
			"Wait until no subscriber has an instance in its list", waitForHolders),
		call(endpoint.GetGraph, access.ReadService, "Callers and callees of a service", showGraph),
		call(endpoint.ListClients, access.ReadOperator, "Clients of all nodes", listClients),
		call(endpoint.ListAgents, access.ReadOperator, "SDKs and versions of all clients, with their numbers", listAgents),
		call(endpoint.GetClient, access.ReadOperator, "One client with its publications and subscriptions", showClient),
	}
}

// knownOrUsed returns an error for a service that does not exist, unless clients use it all the same.
func (q *request) knownOrUsed(svc naming.ServiceKey, clients int) error {
	if clients > 0 {
		return nil
	}
	if _, exists := q.Backend.Registry.Service(svc); exists {
		return nil
	}
	return q.noSuchService(svc)
}

func listSubscribers(q *request, query api.SubscribersQuery, _ none) (list api.List[api.Subscriber], err error) {
	svc, err := q.allowedService(query.ServiceName)
	if err != nil {
		return list, err
	}
	key := callers.SubscriberKey
	if query.Sort == api.SubscribersByAddress {
		key = callers.SubscriberAddress
	} else if query.Sort != "" && query.Sort != api.SubscribersOutdatedFirst {
		return list, badValue("sort", "send outdated or address", "parameter sort is %q", web.Printable(query.Sort))
	}
	size, after, err := paging.Read[string](query.Page)
	if err != nil {
		return list, err
	}
	list = q.Backend.Callers.Subscribers(q.Context(), svc, query.Sort == api.SubscribersByAddress, after)
	page, last := paging.After(list.Items, after, size, key)
	list.Items, list.Next = append([]api.Subscriber{}, page...), paging.Cursor(last)
	return list, q.knownOrUsed(svc, list.Total)
}

func listHolders(q *request, query api.HoldersQuery, _ none) (api.Holders, error) {
	return q.holders(query, new(drain.Wait), 0)
}

// holders continues a wait for the subscribers of some instances.
func (q *request) holders(query api.HoldersQuery, w *drain.Wait, timeout time.Duration) (h api.Holders, err error) {
	limits := drain.Limits{Timeout: timeout}
	if limits.Settle, err = readDuration("settle", query.Settle, 0, api.MaxDrainWait); err != nil {
		return h, err
	}
	ctx, cancel := q.waitContext(timeout)
	defer cancel()
	if w.Drain != nil {
		for _, target := range w.Drain.Targets {
			if err := q.Require(access.ReadService, target.Service); err != nil {
				return h, err
			}
		}
		return q.Backend.Drainer.Continue(ctx, w, q.Visible(), limits), nil
	}
	if query.Address == "" {
		return h, missingValue("address", "send address=IP:PORT or address=IP", "parameter address is missing")
	}
	svc, err := q.serviceScope(query.ServiceName, query.Address)
	if err != nil {
		return h, err
	}
	h, err = q.Backend.Drainer.Await(ctx, w, svc, query, q.Visible(), limits)
	if err != nil || svc.Name == "" {
		return h, err
	}
	return h, q.knownOrUsed(svc, h.Acknowledged+h.Holding+h.Polling)
}

func showGraph(q *request, query api.GraphQuery, _ none) (g api.Graph, err error) {
	svc, err := q.allowedService(query.ServiceName)
	if err != nil {
		return g, err
	}
	if query.Depth < 0 || query.Depth > api.MaxGraphDepth {
		return g, outOfRange("depth", api.MaxGraphDepth, "ask for the graph of a neighbor to see more",
			"parameter depth is %d: it must be from 1 to %d", query.Depth, api.MaxGraphDepth)
	}
	g = q.Backend.Clients.Graph(q.Context(), svc, cmp.Or(query.Depth, 1), q.Visible())
	return g, q.knownOrUsed(svc, len(g.Callers))
}

func listClients(q *request, query api.ClientsQuery, _ none) (api.List[api.Client], error) {
	size, after, err := paging.Read[string](query.Page)
	if err != nil {
		return api.List[api.Client]{}, err
	}
	if err := q.knownNode(query.Node); err != nil {
		return api.List[api.Client]{}, err
	}
	if query.IP != "" && naming.CheckIP(query.IP) != nil {
		return api.List[api.Client]{}, badValue("ip", "send an IP address without a port", "parameter ip is %q", web.Printable(query.IP))
	}
	list, more := q.Backend.Clients.Clients(q.Context(), query, after, size, q.Visible())
	if more {
		list.Next = paging.Cursor(callers.ClientKey(list.Items[size-1].Caller))
	}
	return list, nil
}

func listAgents(q *request, query api.AgentsQuery, _ none) (api.List[api.Agent], error) {
	all, missing := q.Backend.Clients.Agents(q.Context())
	list, err := paging.List(all, query.Page, func(a api.Agent) string { return a.Agent })
	list.Missing = missing
	return list, err
}

// knownNode returns an error unless the name is empty or that of a node.
func (q *request) knownNode(name string) error {
	if name == "" {
		return nil
	}
	var names []string
	for _, n := range q.Backend.Operator.Nodes() {
		if n.Name == name {
			return nil
		}
		names = append(names, n.Name)
	}
	return &api.Error{Code: api.CodeNotFound, Text: fmt.Sprintf("there is no node %q", web.Printable(name)), Hint: listKnown("nodes", names)}
}

func showClient(q *request, query api.ClientQuery, _ none) (api.ClientDetails, error) {
	found, missing := q.Backend.Clients.Client(q.Context(), query.ID, q.Visible())
	if found != nil {
		return *found, nil
	}
	e := &api.Error{
		Code: api.CodeNotFound, Text: fmt.Sprintf("there is no client %q", web.Printable(query.ID)),
		Hint: "a client gets a new id when it reconnects: rollcall clients --search IP finds it",
	}
	if missing != nil {
		e.Text += ", unless it is at a node that did not answer: " + strings.Join(missing, ", ")
	}
	return api.ClientDetails{}, e
}
