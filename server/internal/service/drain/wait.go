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
	node     string
	engine   *push.Engine
	registry Lists
	log      Log
	transit  *confirm.Transit

	askHolders fanout.Question[wireQuestion, wireHolders]
	askTraffic fanout.Question[wireQuestion, wireTraffic]

	mu      sync.RWMutex
	waiting map[chan struct{}]naming.ServiceKey // for a change of the service; capacity 1
}

// NewWaiter registers the RPCs with which other nodes wait for the subscribers of this one.
func NewWaiter(nodes *fanout.Nodes, engine *push.Engine, registry Lists, log Log, transit *confirm.Transit) *Waiter {
	wr := &Waiter{
		node: nodes.Self(), engine: engine, registry: registry, log: log, transit: transit,
		waiting: make(map[chan struct{}]naming.ServiceKey),
	}
	wr.askHolders = fanout.Register(nodes, "holders", wr.answerHolders)
	wr.askTraffic = fanout.Register(nodes, "traffic", wr.answerTraffic)
	registry.Listen(wr.changed)
	return wr
}

// Wait is the state of a wait for subscribers. The zero value begins one.
type Wait struct {
	Nodes       confirm.Nodes
	Subscribers confirm.Roster[api.Subscriber]
	Settling    *settling `json:",omitempty"` // nil until all subscribers have confirmed
	Drain       *Scope    `json:",omitempty"` // nil: each request names the instances
}

// round is what all nodes have answered once.
type round struct {
	api.Holders // without a verdict
	outcome     confirm.Outcome[api.Subscriber]
	caches      caches
	groups      []callerGroup
}

// confirmed reports whether no subscriber has a target. acceptLost leaves out those that no node has a connection to.
func (r *round) confirmed(acceptLost bool) bool {
	if len(r.outcome.Lost) > 0 && !acceptLost {
		return false
	}
	return len(r.outcome.Pending)+len(r.ListingNodes)+len(r.UnknownNodes) == 0
}

// Pollers returns the clients of all nodes that query a service without subscribing.
func (wr *Waiter) Pollers(ctx context.Context, svc naming.ServiceKey) []api.Poller {
	return wr.askOnce(ctx, new(Wait), question{Targets: []Target{{Service: svc}}}).Pollers
}

// await asks until the scope is confirmed, or the timeout has passed. Another call continues w. Each node first applies
// the persistent changes that this node has applied.
func (wr *Waiter) await(ctx context.Context, w *Wait, s Scope, timeout time.Duration) round {
	last := merge(nil)
	q := question{Targets: s.Targets, Index: wr.log.AppliedIndex()}
	first := true
	confirm.Run(ctx, timeout, func(left time.Duration) bool {
		// The first round returns at once, and the others soon, so that the wait knows the clients of a node that fails.
		if !first {
			q.Wait = min(left, fanout.Timeout)
		}
		first = false
		began := time.Now()
		answers, failures := wr.gather(ctx, q.Wait+fanout.Timeout, q)
		if ctx.Err() != nil { // the failures are no fault of the nodes
			last.UnknownNodes = append(last.UnknownNodes, confirm.Interrupted(wr.node))
			return true
		}
		last = w.observe(began, answers, failures)
		return last.confirmed(s.Forced)
	})
	if ctx.Err() != nil && len(last.UnknownNodes) == 0 {
		last.UnknownNodes = []api.UnknownNode{confirm.Interrupted(wr.node)}
	}
	return last
}

// askOnce makes one round that does not wait for subscribers.
func (wr *Waiter) askOnce(ctx context.Context, w *Wait, q question) round {
	q.Index = wr.log.AppliedIndex()
	began := time.Now()
	answers, failures := wr.gather(ctx, fanout.Timeout, q)
	return w.observe(began, answers, failures)
}

// observe records the round that began at a time.
func (w *Wait) observe(began time.Time, answers []fanout.Answer[answer], failures []fanout.Failure) round {
	statuses := make(map[string]confirm.Status)
	receipts := make(map[string][]receipt)
	for _, a := range answers {
		statuses[a.Node] = a.Value.Status
		receipts[a.Node] = a.Value.Receipts
	}
	nodes := w.Nodes.Observe(began, statuses, failures)

	r := merge(answers)
	r.SilentNodes = append(r.SilentNodes, fanout.Names(failures)...)
	r.UnknownNodes = nodes.Unknown
	r.outcome = w.Subscribers.Update(nodes, receipts)
	r.groups = withoutReturned(r.groups, r.outcome)
	r.Acknowledged = r.outcome.Confirmed
	r.Holding = len(r.outcome.Pending) + len(r.outcome.Lost)
	r.LostMs = roundUpToMs(r.outcome.LostFor())
	r.Pending = pendingSubscribers(r.outcome)
	if len(r.outcome.Pending) == 0 {
		r.PushOffNodes = nil
	}
	return r
}

// pendingSubscribers returns the first of the lost and the pending subscribers, sorted.
func pendingSubscribers(o confirm.Outcome[api.Subscriber]) []api.Subscriber {
	rows := []api.Subscriber{}
	for _, r := range slices.Concat(o.Lost, o.Pending) {
		if r.Row == nil { // the clock of its node has just given it up
			continue
		}
		row := *r.Row
		if r.Left != 0 {
			row.Disconnected = true
			row.LostMs = roundUpToMs(r.Remaining())
		}
		rows = appendHolders(rows, row)
	}
	slices.SortStableFunc(rows, func(a, b api.Subscriber) int {
		return strings.Compare(callers.SubscriberKey(a), callers.SubscriberKey(b))
	})
	return rows
}

// merge adds up the answers, without their receipts.
func merge(answers []fanout.Answer[answer]) round {
	r := round{Holders: api.Holders{
		Pending: []api.Subscriber{}, Pollers: []api.Poller{}, ListingNodes: []string{}, SilentNodes: []string{},
	}}
	for _, a := range answers {
		part := a.Value
		if part.Lags {
			r.ListingNodes = append(r.ListingNodes, a.Node)
		}
		if part.PushOff {
			r.PushOffNodes = append(r.PushOffNodes, a.Node)
		}
		r.ViaLink = r.ViaLink || part.ViaLink
		r.caches.merge(part.Caches)
		r.groups = append(r.groups, part.Groups...)

		r.Polling += part.Polling
		r.PollingMore = r.PollingMore || part.PollingMore
		r.Pollers = appendHolders(r.Pollers, part.Pollers...)
		if part.NextPoll.After(r.NextPoll) {
			r.NextPoll = part.NextPoll
		}
	}
	slices.SortFunc(r.Pollers, func(a, b api.Poller) int { return b.NextPoll.Compare(a.NextPoll) })
	return r
}

func roundUpToMs(d time.Duration) int64 { return (d + time.Millisecond - 1).Milliseconds() }
