package callers

import (
	"context"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/paging"
)

// Callers are the clients of all nodes. Safe for concurrent use.
type Callers struct {
	node           string
	engine         *push.Engine
	askSubscribers fanout.Question[naming.ServiceKey, []api.Subscriber]
	listed         paging.Recent[subscriberOrder, api.List[api.Subscriber]]
}

// New registers the RPC that lists the subscribers of a node.
func New(nodes *fanout.Nodes, engine *push.Engine) *Callers {
	c := &Callers{node: nodes.Self(), engine: engine}
	c.askSubscribers = fanout.Register(nodes, "subscribers", c.localSubscribers)
	return c
}

// subscriberOrder names a sorted list of the subscribers of a service.
type subscriberOrder struct {
	service   naming.ServiceKey
	byAddress bool
}

// Subscribers returns all subscriptions to a service on all nodes, sorted by [SubscriberAddress] or else by [SubscriberKey].
// after is the position of the page that needs them; a later page can get those of an earlier one. Do not modify the result.
func (c *Callers) Subscribers(ctx context.Context, svc naming.ServiceKey, byAddress bool, after string) api.List[api.Subscriber] {
	order := subscriberOrder{svc, byAddress}
	all, found := c.listed.Get(order, after)
	if found {
		return all
	}
	key := SubscriberKey
	if byAddress {
		key = SubscriberAddress
	}
	answers, missing := c.askSubscribers.AskAll(ctx, fanout.Timeout, svc)
	for _, a := range answers {
		all.Items = append(all.Items, a.Value...)
	}
	all.Items, all.Total, all.Missing = paging.Sorted(all.Items, key), len(all.Items), missing
	c.listed.Keep(order, all, all.Total)
	return all
}

// SubscriberKey is unique among the subscriptions to a service, and sorts the outdated ones first.
func SubscriberKey(s api.Subscriber) string {
	rank := "0"
	if s.Current {
		rank = "1"
	}
	return rank + SubscriberAddress(s)
}

// SubscriberAddress is like [SubscriberKey], and sorts by address.
func SubscriberAddress(s api.Subscriber) string { return ClientKey(s.Caller) + "\x00" + s.Clusters }

func (c *Callers) localSubscribers(_ context.Context, svc naming.ServiceKey) (out []api.Subscriber, _ error) {
	for _, p := range c.engine.Progress(svc, nil) {
		out = append(out, SubscriberOf(c.node, p))
	}
	return out, nil
}

// SubscriberOf describes a subscription at a node.
func SubscriberOf(node string, p push.Progress) api.Subscriber {
	return api.Subscriber{
		Caller: CallerOf(node, p.Client, p.Transport), ServiceName: api.ServiceNameOf(p.Service), Clusters: p.Clusters, Since: p.Since,
		Current: p.Current, BehindMs: p.Behind.Milliseconds(), LastAck: p.LastAck, Refusals: p.Refusals, Denied: p.Denied,
		Failing: p.Failing,
	}
}

// CallerOf describes a client of a node.
func CallerOf(node string, client push.Client, transport string) api.Caller {
	return api.Caller{Client: client.ID, IP: client.IP, App: client.App, Agent: client.Agent, Node: node, Transport: transport}
}
