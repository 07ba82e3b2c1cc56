package client

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/verdict"
)

// Overview returns the problems of the cluster with their remedies, its counts and its nodes. It needs no quorum.
//
// A node of an earlier release has no such route. Then complete is false, and the overview has only the
// nodes and their problems, from states that can be some seconds old. Before it reports that logs differ,
// it asks again for up to three seconds.
func (c *Admin) Overview(ctx context.Context) (o api.Overview, complete bool, err error) {
	o, err = callAPI[api.Overview](ctx, c, http.MethodGet, "overview", nil, nil)
	if !LacksRoute(err) {
		return o, err == nil, err
	}
	first, err := c.Nodes(ctx)
	if err != nil {
		return o, false, err
	}
	nodes := first
	for renewed := time.Now().Add(legacyStateAge); verdict.LogsDiffer(nodes) && time.Now().Before(renewed); {
		select {
		case <-ctx.Done(): // the next call fails
		case <-time.After(legacyStateAge / 6):
		}
		if nodes, err = c.Nodes(ctx); err != nil {
			return o, false, err
		}
		discountWrites(first, nodes)
	}
	return verdict.Overview(nodes, nil), false, nil
}

// legacyStateAge is the time after which a node has renewed or dropped the states of all its peers.
const legacyStateAge = 3 * time.Second

// discountWrites removes from the later states the differences that come from writes between two states of
// different ages. A follower is only ahead if the leader has not reached its earlier index, and only lags by
// what it lacks of the leader's earlier log.
func discountWrites(earlier, later []api.NodeState) {
	indexes := make(map[string]uint64)
	for _, n := range earlier {
		indexes[n.Name] = n.LastIndex
	}
	at := slices.IndexFunc(later, func(n api.NodeState) bool { return n.Role == "leader" })
	if at < 0 {
		return
	}
	leader := later[at]
	for k, n := range later {
		limit := max(indexes[n.Name], leader.LastIndex)
		later[k].LastIndex, later[k].AppliedIndex = min(n.LastIndex, limit), min(n.AppliedIndex, limit)
		later[k].Lag = min(n.Lag, max(indexes[leader.Name], n.AppliedIndex)-n.AppliedIndex)
	}
}

// Lasting reports whether repeating a call cannot help: a server has refused the request or its login, or
// lacks the route. Errors of the network and of a node that starts or stops are not lasting.
func Lasting(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.status < http.StatusInternalServerError && refused.status != http.StatusTooManyRequests
}

// Explain returns why instances are in traffic, unhealthy, out of traffic or removed, from all pages. An
// unknown service, or an address that no service had, is an [*api.Error] with [api.CodeNotFound].
func (c *Admin) Explain(ctx context.Context, q api.ExplainQuery) (api.Explanations, error) {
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
func (c *Admin) Events(ctx context.Context, q api.EventQuery) (api.Events, error) {
	return callAPI[api.Events](ctx, c, http.MethodGet, "events", q, nil)
}

// AllEvents returns the newest limit events, from as many pages as that takes; 0: all. Next is set if
// there are more.
func (c *Admin) AllEvents(ctx context.Context, q api.EventQuery, limit int) (api.Events, error) {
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

// Mute turns the present warnings with a code into notices for some time.
func (c *Admin) Mute(ctx context.Context, r api.MuteRequest) (api.Mute, error) {
	return callAPI[api.Mute](ctx, c, http.MethodPut, "mute", nil, r)
}

// Webhooks returns the webhooks of the node, sorted by name.
func (c *Admin) Webhooks(ctx context.Context) ([]api.Webhook, error) {
	list, err := callAPI[api.List[api.Webhook]](ctx, c, http.MethodGet, "webhooks", nil, nil)
	return list.Items, err
}

// TestWebhook has each node send a test message. If the receiver refuses one, its result has the error.
func (c *Admin) TestWebhook(ctx context.Context, name string) ([]api.WebhookResult, error) {
	list, err := callBulk[api.List[api.WebhookResult]](ctx, c, http.MethodPost, "webhooks/test", nil, api.WebhookTest{Name: name})
	return list.Items, err
}
