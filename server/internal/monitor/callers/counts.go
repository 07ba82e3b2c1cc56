package callers

import (
	"context"

	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/paging"
)

// Counts counts the subscriptions of services at all nodes. Safe for concurrent use.
type Counts struct {
	ask    fanout.Question[countsQuestion, []serviceCount]
	listed paging.Recent[string, counted] // by namespace
}

type counted struct {
	counts  map[naming.ServiceKey]int
	missing []string
}

// countsQuestion names services, or without any the namespace whose services are meant.
type countsQuestion struct {
	Services  []naming.ServiceKey
	Namespace string // empty: all
}

type serviceCount struct {
	Service       naming.ServiceKey
	Subscriptions int
}

// NewCounts registers the question. search lists the services of this node.
func NewCounts(nodes *fanout.Nodes, engine *push.Engine, search func(naming.Search) []naming.ServiceKey) *Counts {
	return &Counts{ask: fanout.Register(nodes, "subscription counts", func(_ context.Context, q countsQuestion) (out []serviceCount, _ error) {
		if len(q.Services) == 0 {
			q.Services = search(naming.Search{Namespace: q.Namespace, Visible: naming.AllVisible()})
		}
		for _, k := range q.Services {
			if n := len(engine.Subscribers(k)); n > 0 {
				out = append(out, serviceCount{k, n})
			}
		}
		return out, nil
	})}
}

// Of returns the counts of some services, and the nodes that did not answer.
func (c *Counts) Of(ctx context.Context, services []naming.ServiceKey) (counts map[naming.ServiceKey]int, missing []string) {
	if len(services) == 0 {
		return nil, nil
	}
	return c.sum(ctx, countsQuestion{Services: services})
}

// In is [Counts.Of] for all services of a namespace, or of all namespaces if it is empty.
// after is as in [Callers.Subscribers]. Do not modify the results.
func (c *Counts) In(ctx context.Context, namespace, after string) (counts map[naming.ServiceKey]int, missing []string) {
	all, found := c.listed.Get(namespace, after)
	if !found {
		all.counts, all.missing = c.sum(ctx, countsQuestion{Namespace: namespace})
		c.listed.Keep(namespace, all, len(all.counts))
	}
	return all.counts, all.missing
}

func (c *Counts) sum(ctx context.Context, q countsQuestion) (map[naming.ServiceKey]int, []string) {
	answers, missing := c.ask.AskAll(ctx, fanout.Timeout, q)
	counts := make(map[naming.ServiceKey]int)
	for _, a := range answers {
		for _, s := range a.Value {
			counts[s.Service] += s.Subscriptions
		}
	}
	return counts, missing
}
