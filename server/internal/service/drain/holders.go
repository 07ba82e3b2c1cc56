package drain

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/callers"
)

// Target selects instances of a service.
type Target struct {
	Service naming.ServiceKey
	IP      string
	Port    int    // 0: any
	Cluster string // empty: any
}

// targets are the targets within one service, with canonical hosts and without the service.
type targets map[Target]bool

func (ts targets) match(i *naming.Instance) bool {
	host := naming.CanonicalHost(i.IP)
	return ts[Target{IP: host, Port: i.Port, Cluster: i.Cluster}] || ts[Target{IP: host, Port: i.Port}] ||
		ts[Target{IP: host, Cluster: i.Cluster}] || ts[Target{IP: host}]
}

func byService(all []Target) map[naming.ServiceKey]targets {
	out := make(map[naming.ServiceKey]targets)
	for _, t := range all {
		if out[t.Service] == nil {
			out[t.Service] = make(targets)
		}
		out[t.Service][Target{IP: naming.CanonicalHost(t.IP), Port: t.Port, Cluster: t.Cluster}] = true
	}
	return out
}

type holdersRequest struct {
	Targets []Target
	Index   uint64 // of the Raft log, which the node applies before it answers
	Wait    time.Duration
	Pending []confirm.Identity       // the subscriptions that were pending in the previous round; see subscriptionID
	Absent  map[string]time.Duration // see Wait.Absent
	Census  bool                     `json:",omitempty"` // see Wait.census
}

// holdersAnswer has all pending subscribers of a node.
type holdersAnswer struct {
	api.Holders
	confirm.Status
	Connected map[confirm.Identity]int // by clientIdentity
	Known     []confirm.Identity       // those of holdersRequest.Pending that the node had when it was asked
	Arriving  []api.Subscriber         // were not sent the instances, but have confirmed no list
	Recent    []recentCaller
	Called    []audience          // of this node, without the instances of the service itself
	Emptied   []naming.ServiceKey // have an audience without an instance in traffic
	Missed    missed              `json:",omitzero"`
}

// subscriptionID identifies a subscription at a node.
func subscriptionID(s api.Subscriber) confirm.Identity {
	return confirm.Identify(s.Node, s.Client, s.Namespace, s.Group, s.Service, s.Clusters)
}

// clientIdentity identifies a subscription at any node. Only the id of a UDP subscriber outlasts a reconnect.
func clientIdentity(s api.Subscriber) confirm.Identity {
	address := s.IP
	if s.Transport == api.TransportUDP {
		address = s.Client
	}
	return confirm.Identify(address, s.App, s.Agent, s.Namespace, s.Group, s.Service, s.Clusters)
}

// localHolders waits until this node does not list the instances and none of its subscribers has them.
func (wr *Waiter) localHolders(ctx context.Context, q holdersRequest) (holdersAnswer, error) {
	a := holdersAnswer{Status: wr.transit.Status(confirm.Subscribers), Connected: make(map[confirm.Identity]int)}
	services := byService(q.Targets)
	progress := make(map[naming.ServiceKey]func() []push.Progress)
	for svc, ts := range services {
		progress[svc] = wr.engine.Follow(svc, ts.match)
	}
	a.Known = wr.known(services, q.Pending) // after Follow, which reports those that leave from now on
	if !q.Census {
		a.Reconnecting = append(a.Reconnecting, wr.returning(services)...)
	}
	var err error
	a.Missed, err = wr.localMissed(services, q.Absent)
	if err != nil {
		return a, err
	}
	waiting, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	applying, cancel := context.WithTimeout(ctx, max(q.Wait, fanout.Timeout/2))
	defer cancel()
	listing := wr.log.WaitApplied(applying, q.Index) != nil
	for svc, ts := range services {
		wr.awaitUnlisted(waiting, svc, ts)
		_ = wr.engine.Await(waiting, svc, ts.match) // the answer names the remaining holders
	}
	for svc, ts := range services {
		listing = listing || wr.lists(svc, ts)
		wr.count(&a, svc, ts, progress[svc]())
	}
	if a.Holding > 0 && wr.engine.Paused() {
		a.PushOffNodes = []string{wr.node}
	}
	if listing {
		a.ListingNodes = []string{wr.node}
	}
	return a, nil
}

// known returns those of the subscriptions that this node has.
func (wr *Waiter) known(services map[naming.ServiceKey]targets, ids []confirm.Identity) (known []confirm.Identity) {
	if len(ids) == 0 {
		return nil
	}
	asked := setOf(ids)
	for svc := range services {
		for _, p := range wr.engine.Progress(svc, nil) {
			if id := subscriptionID(callers.SubscriberOf(wr.node, p)); asked[id] {
				known = append(known, id)
			}
		}
	}
	return known
}

// count adds the clients of a service on this node.
func (wr *Waiter) count(a *holdersAnswer, svc naming.ServiceKey, ts targets, subscriptions []push.Progress) {
	for _, p := range subscriptions {
		s := callers.SubscriberOf(wr.node, p)
		s.Disconnected = p.Dropped
		if s.App == copies.App {
			a.ViaLink = true
		}
		if !p.Dropped {
			a.Connected[clientIdentity(s)]++
		}
		if p.Holds {
			a.Holding++
			a.Pending = append(a.Pending, s)
		} else if !p.Dropped {
			a.Acknowledged++
		}
		if p.Arriving && !p.Holds {
			a.Arriving = append(a.Arriving, s)
		}
	}
	polls, more := wr.engine.Polls(svc)
	calling := wr.withoutLookups(svc, polls)
	a.Recent = append(a.Recent, recentCallers(svc, wr.registry.LastChange(svc), subscriptions, calling)...)
	wr.noteCallers(a, svc, ts, subscriptions, calling)
	a.Polling += len(polls)
	a.PollingMore = a.PollingMore || more
	for _, p := range polls {
		a.Pollers = appendHolders(a.Pollers, api.Poller{
			Caller: callers.CallerOf(wr.node, p.Client, p.Transport), ServiceName: api.ServiceNameOf(svc), LastPoll: p.At, NextPoll: p.Next,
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
