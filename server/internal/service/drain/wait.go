package drain

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/callers"
)

// Lists are the lists of instances that this node gives to clients; see registry.Registry.
type Lists interface {
	ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo
	LastChange(svc naming.ServiceKey) time.Time
	Publishers(svc naming.ServiceKey) []naming.Published
	Listen(fn func(naming.ServiceKey))
}

// Log is the Raft log of this node.
type Log interface {
	AppliedIndex() uint64
	WaitApplied(ctx context.Context, index uint64) error
}

// Waiter finds the clients of all nodes that have an instance in their lists, and waits until none has. Safe for
// concurrent use.
type Waiter struct {
	node       string
	engine     *push.Engine
	registry   Lists
	log        Log
	transit    *confirm.Transit
	askHolders fanout.Question[holdersRequest, holdersAnswer]
	askTraffic fanout.Question[trafficRequest, trafficAnswer]

	mu      sync.RWMutex
	waiting map[chan struct{}]naming.ServiceKey // for a change of the service; capacity 1
}

// NewWaiter registers the RPC with which other nodes wait for the subscribers of this one.
func NewWaiter(nodes *fanout.Nodes, engine *push.Engine, registry Lists, log Log, transit *confirm.Transit) *Waiter {
	wr := &Waiter{
		node: nodes.Self(), engine: engine, registry: registry, log: log, transit: transit,
		waiting: make(map[chan struct{}]naming.ServiceKey),
	}
	wr.askHolders = fanout.Register(nodes, "holders", wr.localHolders)
	wr.askTraffic = fanout.Register(nodes, "traffic", wr.localTraffic)
	registry.Listen(wr.changed)
	return wr
}

// Wait is the state of a wait for subscribers. The zero value begins one.
type Wait struct {
	Nodes       confirm.Nodes
	Subscribers confirm.Roster[api.Subscriber]
	// Absent has the nodes that have missed the last round, and since when they have not answered.
	Absent map[string]time.Time `json:",omitempty"`
	Caches *caches              `json:",omitempty"` // nil until all subscribers have acknowledged
	Drain  *Scope               `json:",omitempty"` // nil: each request names the instances

	// census is set to find the present callers. A subscriber that has just left is then not expected back.
	census bool

	// Of the last round.
	recent   []recentCaller
	called   []audience
	unserved map[naming.ServiceKey]bool // see holdersAnswer.Emptied
}

// Holders returns the clients of all nodes that have one of the instances now.
func (wr *Waiter) Holders(ctx context.Context, instances ...Target) api.Holders {
	return wr.Await(ctx, new(Wait), instances, 0)
}

// Await waits until no node lists the instances and every subscriber has acknowledged a list without them; see
// package confirm. After the timeout it returns those that have not, and another call continues w. Each node first
// applies the persistent changes that this node has applied. Await does not wait for polling clients.
func (wr *Waiter) Await(ctx context.Context, w *Wait, instances []Target, timeout time.Duration) api.Holders {
	h, index, first := merge(nil), wr.log.AppliedIndex(), true
	confirm.Run(ctx, timeout, func(left time.Duration) bool {
		// Short rounds keep the roster up to date, in case a node restarts.
		q := holdersRequest{Targets: instances, Index: index, Wait: min(left, fanout.Timeout), Census: w.census}
		if first {
			q.Wait, first = 0, false
		}
		q.Pending, q.Absent = w.pendingIDs(), w.absences()
		began := time.Now()
		answers, failures := wr.askHolders.Gather(ctx, q.Wait+fanout.Timeout, q)
		if ctx.Err() == nil { // otherwise the failures are no fault of the nodes
			h = w.observe(answers, failures)
			w.noteAbsent(failures, began)
		}
		return h.Complete
	})
	if ctx.Err() != nil && !h.Complete {
		h.UnknownNodes = append(h.UnknownNodes, confirm.Interrupted(wr.node))
	}
	return h
}

func (w *Wait) pendingIDs() (ids []confirm.Identity) {
	for _, p := range w.Subscribers.Pending {
		ids = append(ids, subscriptionID(p.Row))
	}
	return ids
}

func clientOf(node string, s api.Subscriber) confirm.Client[api.Subscriber] {
	unique := s.Transport == api.TransportUDP // it subscribes at each node that it queries
	return confirm.Client[api.Subscriber]{Node: node, Identity: clientIdentity(s), Row: s, Unique: unique}
}

// observe records a round, and returns its result.
func (w *Wait) observe(answers []fanout.Answer[holdersAnswer], failures []fanout.Failure) api.Holders {
	statuses, connected := make(map[string]confirm.Status), make(map[confirm.Identity]int)
	var pending []confirm.Client[api.Subscriber]
	var known []confirm.Identity
	disconnected := make(map[confirm.Identity]confirm.Client[api.Subscriber])
	w.recent, w.called, w.unserved = nil, nil, make(map[naming.ServiceKey]bool)
	w.expectMissed(answers)
	w.holdArriving(answers)
	for _, a := range answers {
		w.recent, w.called = append(w.recent, a.Value.Recent...), append(w.called, a.Value.Called...)
		for _, svc := range a.Value.Emptied {
			w.unserved[svc] = true
		}
		statuses[a.Node], known = a.Value.Status, append(known, a.Value.Known...)
		for identity, n := range a.Value.Connected {
			connected[identity] += n
		}
		for _, s := range a.Value.Pending {
			c := clientOf(a.Node, s)
			if s.Disconnected {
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
		return left || !isKnown[subscriptionID(s)]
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
	slices.SortStableFunc(h.Pending, func(a, b api.Subscriber) int {
		return strings.Compare(callers.SubscriberKey(a), callers.SubscriberKey(b))
	})
	h.Complete = h.Holding+len(h.ListingNodes)+len(h.UnknownNodes) == 0
	return h
}

// holdArriving makes those arriving subscribers pending that were there when the wait began, or that may be one which it
// expects back. They may still have an earlier list. Later ones do not count, or a steady stream would keep a wait open.
func (w *Wait) holdArriving(answers []fanout.Answer[holdersAnswer]) {
	wasPending := setOf(w.pendingIDs())
	for n := range answers {
		a := &answers[n].Value
		_, asked := w.Nodes.Runs[answers[n].Node]
		for _, s := range a.Arriving {
			switch {
			case s.Disconnected && wasPending[subscriptionID(s)]:
				a.Holding, a.Pending = a.Holding+1, append(a.Pending, s)
			case !s.Disconnected && (!asked || w.Subscribers.Most[clientIdentity(s)] > 0):
				a.Holding, a.Pending, a.Acknowledged = a.Holding+1, append(a.Pending, s), a.Acknowledged-1
			}
		}
	}
}

// merge adds up the answers, without their pending subscribers.
func merge(answers []fanout.Answer[holdersAnswer]) api.Holders {
	h := api.Holders{Pending: []api.Subscriber{}, Pollers: []api.Poller{}, ListingNodes: []string{}, SilentNodes: []string{}}
	for _, a := range answers {
		part := a.Value
		h.Acknowledged += part.Acknowledged
		h.Holding += part.Holding
		h.Polling += part.Polling
		h.ViaLink = h.ViaLink || part.ViaLink
		h.PollingMore = h.PollingMore || part.PollingMore
		h.Pollers = appendHolders(h.Pollers, part.Pollers...)
		h.Ignoring = appendHolders(h.Ignoring, part.Ignoring...)
		h.ListingNodes = append(h.ListingNodes, part.ListingNodes...)
		h.PushOffNodes = append(h.PushOffNodes, part.PushOffNodes...)
		if part.NextPoll.After(h.NextPoll) {
			h.NextPoll = part.NextPoll
		}
	}
	slices.SortFunc(h.Pollers, func(a, b api.Poller) int { return b.NextPoll.Compare(a.NextPoll) })
	return h
}

func setOf[T comparable](ids []T) map[T]bool {
	set := make(map[T]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}
