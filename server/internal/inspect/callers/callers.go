package callers

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
)

// Registry is the part of registry.Registry that the package reads.
type Registry interface {
	ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo
	Listen(fn func(naming.ServiceKey))
}

// Log is the Raft log of this node.
type Log interface {
	AppliedIndex() uint64
	WaitApplied(ctx context.Context, index uint64) error
}

// Callers are the clients of all nodes. Safe for concurrent use.
type Callers struct {
	node     string
	engine   *push.Engine
	registry Registry
	log      Log
	transit  *confirm.Transit

	askSubscribers fanout.Question[naming.ServiceKey, []api.Subscriber]
	askHolders     fanout.Question[holdersQuestion, holdersAnswer]

	mu      sync.RWMutex
	waiting map[chan struct{}]naming.ServiceKey // for a change of the service; capacity 1
}

// New registers the questions of the package.
func New(nodes *fanout.Nodes, engine *push.Engine, registry Registry, log Log, transit *confirm.Transit) *Callers {
	c := &Callers{
		node: nodes.Self(), engine: engine, registry: registry, log: log, transit: transit, waiting: make(map[chan struct{}]naming.ServiceKey),
	}
	c.askSubscribers = fanout.Register(nodes, "subscribers", c.localSubscribers)
	c.askHolders = fanout.Register(nodes, "holders", c.localHolders)
	registry.Listen(c.changed)
	return c
}

// Subscribers returns the subscriptions to a service on all nodes, the outdated ones first, and the
// nodes that did not answer.
func (c *Callers) Subscribers(ctx context.Context, svc naming.ServiceKey) (all []api.Subscriber, missing []string) {
	answers, missing := c.askSubscribers.AskAll(ctx, fanout.Timeout, svc)
	for _, a := range answers {
		all = append(all, a.Value...)
	}
	slices.SortFunc(all, func(a, b api.Subscriber) int { return cmp.Compare(SubscriberKey(a), SubscriberKey(b)) })
	return all, missing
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
		out = append(out, c.subscriber(p))
	}
	return out, nil
}

func (c *Callers) subscriber(p push.Progress) api.Subscriber {
	return api.Subscriber{
		Caller: c.caller(p.Client, p.Transport), ServiceName: api.ServiceNameOf(p.Service), Clusters: p.Clusters, Since: p.Since,
		Current: p.Current, BehindMs: p.Behind.Milliseconds(), LastAck: p.LastAck, Refusals: p.Refusals, Denied: p.Denied,
	}
}

func (c *Callers) caller(client push.Client, transport string) api.Caller {
	return api.Caller{Client: client.ID, IP: client.IP, App: client.App, Agent: client.Agent, Node: c.node, Transport: transport}
}
