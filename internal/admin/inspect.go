package admin

import (
	"context"
	"net/http"

	"rollcall/api"
)

// Overview returns the problems of the cluster with their remedies, its counts and its nodes. It needs no quorum.
func (c *Client) Overview(ctx context.Context) (api.Overview, error) {
	return callAPI[api.Overview](ctx, c, http.MethodGet, "overview", nil, nil)
}

// Explain returns why instances are in traffic, unhealthy, out of traffic or removed, from all pages. An
// unknown service, or an address that no service had, is an [*api.Error] with [api.CodeNotFound].
func (c *Client) Explain(ctx context.Context, q api.ExplainQuery) (api.Explanations, error) {
	all := api.Explanations{List: api.List[api.Explanation]{Items: []api.Explanation{}}}
	read := func(after string) (api.Explanations, string, error) {
		q.Page = pageAfter(after, 0, 0)
		page, err := callAPI[api.Explanations](ctx, c, http.MethodGet, "explain", q, nil)
		return page, page.Next, err
	}
	for page, err := range pages("", read) {
		if err != nil {
			return all, err
		}
		appendPage(&all.List, page.List)
		all.Summary, all.SummaryMessage = page.Summary, page.SummaryMessage
		all.Refused, all.Problems = append(all.Refused, page.Refused...), append(all.Problems, page.Problems...)
	}
	return all, nil
}

// Events returns one page of the events of all nodes, newest first.
func (c *Client) Events(ctx context.Context, q api.EventQuery) (api.Events, error) {
	return callAPI[api.Events](ctx, c, http.MethodGet, "events", q, nil)
}

// AllEvents returns the newest limit events, from as many pages as that takes; 0: all. Next is set if
// there are more.
func (c *Client) AllEvents(ctx context.Context, q api.EventQuery, limit int) (api.Events, error) {
	all := api.Events{List: api.List[api.Event]{Items: []api.Event{}}}
	read := func(after string) (api.Events, string, error) {
		q.Page = pageAfter(after, len(all.Items), limit)
		page, err := c.Events(ctx, q)
		return page, page.Next, err
	}
	for page, err := range pages(q.After, read) {
		if err != nil {
			return all, err
		}
		appendPage(&all.List, page.List)
		all.Since = page.Since
		if page.Next != "" && limit > 0 && len(all.Items) >= limit {
			all.Total = max(page.Total, limit+1)
			break
		}
	}
	return all, nil
}

// Subscribers returns the subscriptions to a service on all nodes, sorted by address. Only Rollcall
// supports it, like the other calls about clients.
func (c *Client) Subscribers(ctx context.Context, svc api.ServiceName) (api.List[api.Subscriber], error) {
	return everyPage[api.Subscriber](ctx, c, "subscribers", func(p api.Page) any {
		return api.SubscribersQuery{ServiceName: svc, Page: p, Sort: api.SubscribersByAddress}
	})
}

// Holders returns the clients that still have an instance in their lists.
func (c *Client) Holders(ctx context.Context, q api.HoldersQuery) (api.Holders, error) {
	return callAPI[api.Holders](ctx, c, http.MethodGet, "holders", q, nil)
}

// Agents returns the SDKs and versions of all clients, from all pages.
func (c *Client) Agents(ctx context.Context) (api.List[api.Agent], error) {
	return everyPage[api.Agent](ctx, c, "clients/agents", func(p api.Page) any { return api.AgentsQuery{Page: p} })
}

// Clients returns the clients of all nodes, from all pages. It ignores the page of the query.
func (c *Client) Clients(ctx context.Context, q api.ClientsQuery) (api.List[api.Client], error) {
	return everyPage[api.Client](ctx, c, "clients", func(p api.Page) any {
		q.Page = p
		return q
	})
}

// Client returns one client with its publications and subscriptions.
func (c *Client) Client(ctx context.Context, id string) (api.ClientDetails, error) {
	return callAPI[api.ClientDetails](ctx, c, http.MethodGet, "client", api.ClientQuery{ID: id}, nil)
}

// Graph returns the callers and the callees of a service.
func (c *Client) Graph(ctx context.Context, q api.GraphQuery) (api.Graph, error) {
	return callAPI[api.Graph](ctx, c, http.MethodGet, "graph", q, nil)
}

// Mute turns the present warnings with a code into notices for some time.
func (c *Client) Mute(ctx context.Context, r api.MuteRequest) (api.Mute, error) {
	return callAPI[api.Mute](ctx, c, http.MethodPut, "mute", nil, r)
}

// Webhooks returns the webhooks of the node, sorted by name.
func (c *Client) Webhooks(ctx context.Context) ([]api.Webhook, error) {
	list, err := callAPI[api.List[api.Webhook]](ctx, c, http.MethodGet, "webhooks", nil, nil)
	return list.Items, err
}

// TestWebhook has each node send a test message. If the receiver refuses one, its result has the error.
func (c *Client) TestWebhook(ctx context.Context, name string) ([]api.WebhookResult, error) {
	list, err := callBulk[api.List[api.WebhookResult]](ctx, c, http.MethodPost, "webhooks/test", nil, api.WebhookTest{Name: name})
	return list.Items, err
}
