package drain

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/callers"
)

// receipt says whether one subscription has the state that a wait asks for.
type receipt = confirm.Receipt[api.Subscriber]

// question asks a node which of its clients still have the targets.
type question struct {
	Targets []Target
	Index   uint64        // of the Raft log, which the node applies before it answers
	Wait    time.Duration // for the connected subscribers; the node answers earlier if they confirm
	// InTraffic asks the opposite: which clients lack them in traffic. Each target then names one instance.
	InTraffic bool `json:",omitempty"`
}

// answer describes the clients that the services of the targets have at one node.
type answer struct {
	confirm.Status
	Receipts []receipt
	Lags     bool // the node's own lists do not have the state yet
	PushOff  bool
	ViaLink  bool // a link subscribes
	Caches   caches
	Groups   []callerGroup

	Polling     int
	PollingMore bool // than the node can remember
	Pollers     []api.Poller
	NextPoll    time.Time // the latest one
}

// answer answers for this node.
func (wr *Waiter) answer(ctx context.Context, q question) answer {
	a := answer{Status: wr.transit.Status(confirm.Subscribers), PushOff: wr.engine.Paused()}
	waiting, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	applying, cancel := context.WithTimeout(ctx, max(q.Wait, fanout.Timeout/2))
	defer cancel()
	a.Lags = wr.log.WaitApplied(applying, q.Index) != nil

	services := byService(q.Targets)
	if q.InTraffic {
		for svc, ts := range services {
			wr.addLacking(&a, svc, ts)
		}
		return a
	}
	for svc, ts := range services {
		wr.awaitUnlisted(waiting, svc, ts)
		_ = wr.engine.Await(waiting, svc, ts.match) // the answer names the remaining holders
	}
	for svc, ts := range services {
		wr.addHolders(&a, svc, ts)
	}
	return a
}

// addHolders adds the clients of a service. Those that may have a target are unconfirmed.
func (wr *Waiter) addHolders(a *answer, svc naming.ServiceKey, ts targets) {
	a.Lags = a.Lags || wr.lists(svc, ts)
	open, departed, unknownUntil := wr.engine.Clients(svc, ts.match)
	a.Overflow(wr.node, unknownUntil)
	for _, p := range open {
		a.Receipts = append(a.Receipts, wr.receiptOf(p, holderState(p)))
		a.ViaLink = a.ViaLink || p.App == copies.App
	}
	for _, d := range departed {
		r := wr.receiptOf(d.Progress, holderState(d.Progress))
		r.Leave(d.Absence)
		if r.Remaining() <= 0 { // it only shows that an earlier client has returned
			r.Row = nil
		}
		a.Receipts = append(a.Receipts, r)
	}

	polls, more := wr.engine.Polls(svc)
	wr.addPollers(a, svc, polls)
	a.PollingMore = a.PollingMore || more

	publishers := wr.registry.Publishers(svc)
	polls = withoutLookups(polls, publishers)
	a.Caches.addCallers(frameworkOf(svc, publishers), wr.registry.LastChange(svc), open, polls)
	a.Groups = append(a.Groups, wr.callerGroups(svc, publishers, open, polls)...)
	a.Groups = append(a.Groups, lostGroups(departed)...)
}

func holderState(p push.Progress) confirm.State {
	switch {
	case p.Holds:
		return confirm.Unconfirmed
	case p.Arriving:
		return confirm.Arriving
	}
	return confirm.Confirmed
}

// addLacking adds the connected subscribers of a service. Those that may lack a target in traffic are unconfirmed.
func (wr *Waiter) addLacking(a *answer, svc naming.ServiceKey, ts targets) {
	inTraffic := func(i *naming.Registration) bool { return ts.match(i) && traffic.Receives(i) }
	listed := 0
	for _, i := range wr.registry.ServiceInfo(svc, naming.Filter{}).Hosts {
		if inTraffic(i) {
			listed++
		}
	}
	a.Lags = a.Lags || listed < len(ts)
	open, _, _ := wr.engine.Clients(svc, inTraffic)
	for _, p := range open {
		state := confirm.Confirmed
		if p.Lacks {
			state = confirm.Unconfirmed
		}
		a.Receipts = append(a.Receipts, wr.receiptOf(p, state))
	}
}

func (wr *Waiter) receiptOf(p push.Progress, state confirm.State) receipt {
	r := receipt{Kind: kindOf(p.Service, p.Clusters, p.Client), State: state, Joined: confirm.MomentOf(p.Joined)}
	switch {
	case p.Transport == api.TransportUDP: // its id is its address, and it subscribes at each node that it queries
		r.Self = confirm.Identify(p.ID)
		r.Roams = true
	case p.Self != "":
		r.Self = confirm.Identify(p.Self)
	}
	if state != confirm.Confirmed {
		r.Row = new(callers.SubscriberOf(wr.node, p))
	}
	return r
}

func kindOf(svc naming.ServiceKey, clusters string, c push.Client) confirm.Identity {
	return confirm.Identify(svc.String(), clusters, c.IP, c.App, c.Agent, applied.RoleOf(c.Self))
}

func (wr *Waiter) addPollers(a *answer, svc naming.ServiceKey, polls []push.Poll) {
	a.Polling += len(polls)
	for _, p := range polls {
		a.Pollers = appendHolders(a.Pollers, api.Poller{
			Caller: callers.CallerOf(wr.node, p.Client, p.Transport), ServiceName: api.ServiceNameOf(svc),
			LastPoll: p.At, NextPoll: p.Next,
		})
		if p.Next.After(a.NextPoll) {
			a.NextPoll = p.Next
		}
	}
}

func appendHolders[T any](list []T, more ...T) []T {
	return append(list, more[:min(len(more), api.MaxHolders-len(list))]...)
}

// lists reports whether this node gives one of the instances to clients.
func (wr *Waiter) lists(svc naming.ServiceKey, ts targets) bool {
	return slices.ContainsFunc(wr.registry.ServiceInfo(svc, naming.Filter{}).Hosts, ts.match)
}

// serves reports whether a group of callers has an instance in traffic.
func (wr *Waiter) serves(g callerGroup) bool {
	listed := wr.registry.ServiceInfo(g.Service, naming.Filter{Clusters: g.Clusters}).Hosts
	return slices.ContainsFunc(listed, traffic.Receives)
}

func (wr *Waiter) awaitUnlisted(ctx context.Context, svc naming.ServiceKey, ts targets) {
	changed := make(chan struct{}, 1)
	wr.mu.Lock()
	wr.waiting[changed] = svc
	wr.mu.Unlock()
	for ctx.Err() == nil && wr.lists(svc, ts) {
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	wr.mu.Lock()
	delete(wr.waiting, changed)
	wr.mu.Unlock()
}

func (wr *Waiter) changed(service naming.ServiceKey) {
	wr.mu.RLock()
	defer wr.mu.RUnlock()
	for changed, svc := range wr.waiting {
		if svc == service {
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}
}
