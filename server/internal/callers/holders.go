package callers

import (
	"context"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/fanout"
)

// Target selects instances of a service.
type Target struct {
	Service naming.ServiceKey
	IP      string
	Port    int    // 0: any
	Cluster string // empty: any
}

func (t Target) matches(i *naming.Instance) bool {
	return (t.Port == 0 || t.Port == i.Port) && (t.Cluster == "" || t.Cluster == i.Cluster) &&
		(t.IP == i.IP || naming.CanonicalHost(t.IP) == naming.CanonicalHost(i.IP))
}

// targets are the targets within one service.
type targets []Target

func (ts targets) match(i *naming.Instance) bool {
	return slices.ContainsFunc(ts, func(t Target) bool { return t.matches(i) })
}

type holdersQuestion struct {
	Targets []Target
	Index   uint64 // of the Raft log, which the node applies before it answers
	Wait    time.Duration
}

// Holders returns the clients of all nodes that have one of the instances now.
func (c *Callers) Holders(ctx context.Context, instances ...Target) api.Holders {
	return c.Await(ctx, instances, 0)
}

// Await waits until no node lists the instances and every subscriber has acknowledged a list without
// them. After wait it returns those that have not; a node that hangs delays this by [fanout.Timeout].
// Each node first applies the persistent changes that this node has applied. Await does not wait for
// polling clients. A subscriber that loses its connection before it acknowledges stays pending, and
// is not waited for.
func (c *Callers) Await(ctx context.Context, instances []Target, wait time.Duration) api.Holders {
	deadline := time.Now().Add(wait)
	q := holdersQuestion{Targets: instances, Index: c.log.AppliedIndex()}
	var h api.Holders
	for {
		q.Wait = max(0, time.Until(deadline))
		latest := merge(c.askHolders.AskAll(ctx, q.Wait+fanout.Timeout, q))
		h = KeepDisconnected(h, latest)
		left := time.Until(deadline)
		if len(latest.SilentNodes)+len(latest.ListingNodes) == 0 && latest.Holding == len(disconnected(latest)) || left <= 0 {
			return h
		}
		// A node is unreachable. It may return, and its clients may subscribe at other nodes.
		select {
		case <-ctx.Done():
			return h
		case <-time.After(min(left, fanout.Timeout/4)):
		}
	}
}

// KeepDisconnected adds the disconnected subscribers of an earlier answer to a later one. Nodes report
// them only once.
func KeepDisconnected(earlier, later api.Holders) api.Holders {
	if gone := disconnected(earlier); len(gone) > 0 {
		later.Complete, later.Holding, later.Pending = false, later.Holding+len(gone), appendHolders(gone, later.Pending...)
	}
	return later
}

func disconnected(h api.Holders) []api.Subscriber {
	return slices.DeleteFunc(slices.Clone(h.Pending), func(s api.Subscriber) bool { return !s.Disconnected })
}

func merge(answers []fanout.Answer[api.Holders], missing []string) api.Holders {
	h := api.Holders{Pending: []api.Subscriber{}, Pollers: []api.Poller{}, ListingNodes: []string{}, SilentNodes: append([]string{}, missing...)}
	for _, a := range answers {
		part := a.Value
		h.Acknowledged += part.Acknowledged
		h.Holding += part.Holding
		h.Polling += part.Polling
		h.PollingMore = h.PollingMore || part.PollingMore
		h.Pending, h.Pollers = appendHolders(h.Pending, part.Pending...), appendHolders(h.Pollers, part.Pollers...)
		h.ListingNodes = append(h.ListingNodes, part.ListingNodes...)
		h.PushOffNodes = append(h.PushOffNodes, part.PushOffNodes...)
		if part.NextPoll.After(h.NextPoll) {
			h.NextPoll = part.NextPoll
		}
	}
	slices.SortStableFunc(h.Pending, func(a, b api.Subscriber) int { return strings.Compare(SubscriberKey(a), SubscriberKey(b)) })
	slices.SortFunc(h.Pollers, func(a, b api.Poller) int { return b.NextPoll.Compare(a.NextPoll) })
	h.Complete = h.Holding+len(h.ListingNodes)+len(h.SilentNodes) == 0
	return h
}

func appendHolders[T any](list []T, more ...T) []T {
	return append(list, more[:min(len(more), api.MaxHolders-len(list))]...)
}

func (c *Callers) localHolders(ctx context.Context, q holdersQuestion) (h api.Holders, _ error) {
	byService := make(map[naming.ServiceKey]targets)
	for _, t := range q.Targets {
		byService[t.Service] = append(byService[t.Service], t)
	}
	progress := make(map[naming.ServiceKey]func() []push.Progress)
	for svc, ts := range byService {
		progress[svc] = c.engine.Follow(svc, ts.match)
	}
	waiting, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	applying, cancel := context.WithTimeout(ctx, max(q.Wait, fanout.Timeout/2))
	defer cancel()
	listing := c.log.WaitApplied(applying, q.Index) != nil
	for svc, ts := range byService {
		c.awaitUnlisted(waiting, svc, ts)
		_ = c.engine.Await(waiting, svc, ts.match) // the answer names the remaining holders
	}
	for svc, ts := range byService {
		listing = listing || c.lists(svc, ts)
		c.count(&h, svc, progress[svc]())
	}
	if h.Holding > 0 && c.engine.Paused() {
		h.PushOffNodes = []string{c.node}
	}
	if listing {
		h.ListingNodes = []string{c.node}
	}
	return h, nil
}

// count adds the clients of a service on this node.
func (c *Callers) count(h *api.Holders, svc naming.ServiceKey, subscriptions []push.Progress) {
	for _, p := range subscriptions {
		if p.Holds {
			h.Holding++
			s := c.subscriber(p)
			s.Disconnected = p.Dropped
			h.Pending = appendHolders(h.Pending, s)
		} else {
			h.Acknowledged++
		}
	}
	polls, more := c.engine.Polls(svc)
	h.Polling += len(polls)
	h.PollingMore = h.PollingMore || more
	for _, p := range polls {
		h.Pollers = appendHolders(h.Pollers, api.Poller{Caller: c.caller(p.Client, p.Transport), ServiceName: nameOf(svc), LastPoll: p.At, NextPoll: p.Next})
		if p.Next.After(h.NextPoll) {
			h.NextPoll = p.Next
		}
	}
}

// lists reports whether this node gives one of the instances to clients.
func (c *Callers) lists(svc naming.ServiceKey, ts targets) bool {
	return slices.ContainsFunc(c.registry.ServiceInfo(svc, naming.Filter{}).Hosts, ts.match)
}

func (c *Callers) awaitUnlisted(ctx context.Context, svc naming.ServiceKey, ts targets) {
	changed := make(chan struct{}, 1)
	c.mu.Lock()
	c.waiting[changed] = svc
	c.mu.Unlock()
	for ctx.Err() == nil && c.lists(svc, ts) {
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	c.mu.Lock()
	delete(c.waiting, changed)
	c.mu.Unlock()
}

func (c *Callers) changed(change consistency.ServiceChanged) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for changed, svc := range c.waiting {
		if svc == change.Service {
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}
}
