package client

import (
	"context"
	"net/http"

	"rollcall/api"
)

// Subscribers returns the subscriptions to a service on all nodes, sorted by address. Only Rollcall
// supports it, like the other calls about clients.
func (c *Admin) Subscribers(ctx context.Context, svc api.ServiceName) (api.List[api.Subscriber], error) {
	return everyPage[api.Subscriber](ctx, c, "subscribers", func(p api.Page) any {
		return api.SubscribersQuery{ServiceName: svc, Page: p, Sort: api.SubscribersByAddress}
	})
}

// Holders returns the clients that still have an instance in their lists.
func (c *Admin) Holders(ctx context.Context, q api.HoldersQuery) (api.Holders, error) {
	return callAPI[api.Holders](ctx, c, http.MethodGet, "holders", q, nil)
}

// Agents returns the SDKs and versions of all clients, from all pages.
func (c *Admin) Agents(ctx context.Context) (api.List[api.Agent], error) {
	return everyPage[api.Agent](ctx, c, "clients/agents", func(p api.Page) any { return api.AgentsQuery{Page: p} })
}

// Clients returns the clients of all nodes, from all pages. It ignores the page of the query.
func (c *Admin) Clients(ctx context.Context, q api.ClientsQuery) (api.List[api.Client], error) {
	return everyPage[api.Client](ctx, c, "clients", func(p api.Page) any {
		q.Page = p
		return q
	})
}

// Client returns one client with its publications and subscriptions.
func (c *Admin) Client(ctx context.Context, id string) (api.ClientDetails, error) {
	return callAPI[api.ClientDetails](ctx, c, http.MethodGet, "client", api.ClientQuery{ID: id}, nil)
}

// Graph returns the callers and the callees of a service.
func (c *Admin) Graph(ctx context.Context, q api.GraphQuery) (api.Graph, error) {
	return callAPI[api.Graph](ctx, c, http.MethodGet, "graph", q, nil)
}
