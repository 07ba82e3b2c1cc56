package callers

import (
	"context"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
)

// Wait is the state of a wait for subscribers. The zero value begins one.
type Wait struct {
	Nodes       confirm.Nodes
	Subscribers confirm.Roster[api.Subscriber]
}

// Holders returns the clients of all nodes that have one of the instances now.
func (c *Callers) Holders(ctx context.Context, instances ...Target) api.Holders {
	return c.Await(ctx, new(Wait), instances, 0)
}

// Await waits until no node lists the instances and every subscriber has acknowledged a list without them; see
// package confirm. After the timeout it returns those that have not, and another call continues w. Each node first
// applies the persistent changes that this node has applied. Await does not wait for polling clients.
func (c *Callers) Await(ctx context.Context, w *Wait, instances []Target, timeout time.Duration) api.Holders {
	h, index, first := merge(nil), c.log.AppliedIndex(), true
	confirm.Run(ctx, timeout, func(left time.Duration) bool {
		// Short rounds keep the roster up to date, in case a node restarts.
		q := holdersQuestion{Targets: instances, Index: index, Wait: min(left, fanout.Timeout)}
		if first {
			q.Wait, first = 0, false
		}
		q.Pending = w.pendingIDs()
		answers, failures := c.askHolders.Gather(ctx, q.Wait+fanout.Timeout, q)
		if ctx.Err() == nil { // otherwise the failures are no fault of the nodes
			h = w.observe(answers, failures)
		}
		return h.Complete
	})
	if ctx.Err() != nil && !h.Complete {
		h.UnknownNodes = append(h.UnknownNodes, confirm.Interrupted(c.node))
	}
	return h
}

func (w *Wait) pendingIDs() (ids []confirm.Identity) {
	for _, p := range w.Subscribers.Pending {
		ids = append(ids, subscriptionID(p.Row))
	}
	return ids
}

// observe records a round, and returns its result.
func (w *Wait) observe(answers []fanout.Answer[holdersAnswer], failures []fanout.Failure) api.Holders {
	statuses, connected := make(map[string]confirm.Status), make(map[confirm.Identity]int)
	var pending []confirm.Client[api.Subscriber]
	var known []confirm.Identity
	disconnected := make(map[confirm.Identity]confirm.Client[api.Subscriber])
	for _, a := range answers {
		statuses[a.Node], known = a.Value.Status, append(known, a.Value.Known...)
		for identity, n := range a.Value.Connected {
			connected[identity] += n
		}
		for _, s := range a.Value.Pending {
			if c := (confirm.Client[api.Subscriber]{Node: a.Node, Identity: clientIdentity(s), Row: s}); s.Disconnected {
				disconnected[subscriptionID(s)] = c
			} else {
				pending = append(pending, c)
			}
		}
	}
	wasPending := setOf(w.pendingIDs())
	for id, c := range disconnected {
		if !wasPending[id] {
			w.Subscribers.Expect(c, connected[c.Identity])
		}
	}
	round, isKnown := w.Nodes.Observe(statuses, failures), setOf(known)
	w.Subscribers.Update(round, pending, connected, func(s api.Subscriber) bool {
		_, left := disconnected[subscriptionID(s)]
		return left || !statuses[s.Node].Legacy() && !isKnown[subscriptionID(s)]
	})

	h := merge(answers)
	h.SilentNodes, h.UnknownNodes = append(h.SilentNodes, fanout.Names(failures)...), round.Unknown
	h.Holding += len(w.Subscribers.Lost) - len(disconnected)
	for _, lost := range w.Subscribers.Lost {
		lost.Row.Disconnected = true
		h.Pending = appendHolders(h.Pending, lost.Row)
	}
	for _, p := range pending {
		h.Pending = appendHolders(h.Pending, p.Row)
	}
	slices.SortStableFunc(h.Pending, func(a, b api.Subscriber) int { return strings.Compare(SubscriberKey(a), SubscriberKey(b)) })
	h.Complete = h.Holding+len(h.ListingNodes)+len(h.UnknownNodes) == 0
	return h
}

// merge adds up the answers, without their pending subscribers.
func merge(answers []fanout.Answer[holdersAnswer]) api.Holders {
	h := api.Holders{Pending: []api.Subscriber{}, Pollers: []api.Poller{}, ListingNodes: []string{}, SilentNodes: []string{}}
	for _, a := range answers {
		part := a.Value
		h.Acknowledged += part.Acknowledged
		h.Holding += part.Holding
		h.Polling += part.Polling
		h.PollingMore = h.PollingMore || part.PollingMore
		h.Pollers = appendHolders(h.Pollers, part.Pollers...)
		h.ListingNodes = append(h.ListingNodes, part.ListingNodes...)
		h.PushOffNodes = append(h.PushOffNodes, part.PushOffNodes...)
		if part.NextPoll.After(h.NextPoll) {
			h.NextPoll = part.NextPoll
		}
	}
	slices.SortFunc(h.Pollers, func(a, b api.Poller) int { return b.NextPoll.Compare(a.NextPoll) })
	return h
}
