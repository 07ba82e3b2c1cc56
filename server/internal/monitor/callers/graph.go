package callers

import (
	"cmp"
	"context"
	"slices"

	"rollcall/api"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/agent"
)

// callsQuestion asks for the clients that use one of Used, or that publish one of Providers.
type callsQuestion struct{ Used, Providers []naming.ServiceKey }

// calls describes one client. Uses has all its services only if it publishes one of the providers.
type calls struct {
	IP, App         string
	Publishes, Uses []naming.ServiceKey
}

func setOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, element := range list {
		set[element] = true
	}
	return set
}

func (d *Directory) localCalls(_ context.Context, q callsQuestion) (out []calls, _ error) {
	used, providers := setOf(q.Used), setOf(q.Providers)
	d.eachCaller(func(c calls) {
		if !slices.ContainsFunc(c.Publishes, func(svc naming.ServiceKey) bool { return providers[svc] }) {
			c.Uses = slices.DeleteFunc(c.Uses, func(svc naming.ServiceKey) bool { return !used[svc] })
		}
		if len(c.Uses) > 0 {
			out = append(out, c)
		}
	})
	return out, nil
}

// eachCaller visits the clients of this node that use a service.
func (d *Directory) eachCaller(visit func(calls)) {
	add := func(client push.Client, publishes, uses []naming.ServiceKey) {
		if client.App == copies.App || len(uses) == 0 { // a link subscribes to every service, and calls none
			return
		}
		slices.SortFunc(uses, naming.ServiceKey.Compare)
		visit(calls{client.IP, client.App, publishes, slices.Compact(uses)})
	}
	polled := d.callers.engine.PolledServices()
	for s := range d.sessions {
		if s.Subscriber != nil {
			client := s.Subscriber.Client()
			add(client, s.published(), append(s.Subscriber.Services(), polled[client]...))
		}
	}
	for client, services := range polled {
		if client.ID == "" { // the others are connections, or were
			add(client, nil, services)
		}
	}
}

// Graph returns the callers of a service, their callers and so on up to a depth, and likewise its callees.
// A service that visible refuses is omitted as a callee, and gives no caller its name; nil refuses none.
func (d *Directory) Graph(ctx context.Context, svc naming.ServiceKey, depth int, visible naming.Visibility) api.Graph {
	g := api.Graph{ServiceName: api.ServiceNameOf(svc)}
	g.Instances, g.Healthy = d.health(svc)
	s, _ := d.router.Service(svc)
	for _, i := range s.Effective() {
		if !i.Enabled {
			g.Disabled++
		}
	}
	up, down := newWalk(svc), newWalk(svc)
	for level := 1; level <= depth && len(up.next)+len(down.next) > 0; level++ {
		answers, missing := d.askCalls.AskAll(ctx, fanout.Timeout, callsQuestion{up.next, down.next})
		g.Missing = append(g.Missing, missing...)
		callers, callees := countCalls(answers, setOf(up.next), setOf(down.next), visible)
		up.advance(callers, level, d.health)
		down.advance(callees, level, d.health)
	}
	slices.Sort(g.Missing)
	g.Callers, g.Callees, g.Truncated, g.Missing = up.found, down.found, up.truncated || down.truncated, slices.Compact(g.Missing)
	return g
}

// countCalls returns the callers of used and the callees of providers, with the number of clients of each.
func countCalls(
	answers []fanout.Answer[[]calls], used, providers map[naming.ServiceKey]bool, visible naming.Visibility,
) (callers, callees map[api.Neighbor]int) {
	callers, callees = make(map[api.Neighbor]int), make(map[api.Neighbor]int)
	hidden := func(svc naming.ServiceKey) bool { return !visible.Shows(svc) }
	for _, a := range answers {
		for _, c := range a.Value {
			c.Publishes = slices.DeleteFunc(c.Publishes, hidden)
			names := c.names()
			for _, callee := range slices.DeleteFunc(c.Uses, hidden) {
				for _, caller := range names {
					if providers[serviceOf(caller)] {
						n := neighborOf(callee)
						n.Of = api.ServiceNameOf(serviceOf(caller))
						callees[n]++
					}
					if used[callee] {
						caller.Of = api.ServiceNameOf(callee)
						callers[caller]++
					}
				}
			}
		}
	}
	return callers, callees
}

// names returns the names of a client as a caller.
func (c calls) names() (out []api.Neighbor) {
	for _, svc := range c.Publishes {
		out = append(out, neighborOf(svc))
	}
	switch {
	case out != nil:
		return out
	case agent.AppName(c.App) != "":
		return []api.Neighbor{{Kind: api.NeighborApplication, Name: c.App}}
	}
	return []api.Neighbor{{Kind: api.NeighborAddress, Name: c.IP}}
}

func neighborOf(svc naming.ServiceKey) api.Neighbor {
	return api.Neighbor{Kind: api.NeighborService, Namespace: svc.Namespace, Group: svc.Group, Name: svc.Name}
}

func serviceOf(n api.Neighbor) naming.ServiceKey {
	return naming.ServiceKey{Namespace: n.Namespace, Group: n.Group, Name: n.Name}
}

// walk is a breadth-first search in one direction.
type walk struct {
	found     []api.Neighbor
	next      []naming.ServiceKey
	seen      map[naming.ServiceKey]bool
	truncated bool
}

func newWalk(from naming.ServiceKey) *walk {
	next := []naming.ServiceKey{from}
	return &walk{found: []api.Neighbor{}, next: next, seen: setOf(next)}
}

// advance adds the neighbors of one level, given with their numbers of clients.
func (w *walk) advance(clients map[api.Neighbor]int, depth int, health func(naming.ServiceKey) (instances, healthy int)) {
	level := make([]api.Neighbor, 0, len(clients))
	for n, count := range clients {
		n.Clients, n.Depth = count, depth
		level = append(level, n)
	}
	slices.SortFunc(level, func(a, b api.Neighbor) int {
		return cmp.Or(b.Clients-a.Clients, serviceOf(a).Compare(serviceOf(b)), cmp.Compare(a.Kind, b.Kind), a.Of.ServiceKey().Compare(b.Of.ServiceKey()))
	})
	if room := api.MaxNeighbors - len(w.found); len(level) > room {
		level, w.truncated = level[:room], true
	}
	w.next = nil
	for _, n := range level {
		if svc := serviceOf(n); n.Kind == api.NeighborService {
			n.Instances, n.Healthy = health(svc)
			if !w.seen[svc] {
				w.seen[svc], w.next = true, append(w.next, svc)
			}
		}
		w.found = append(w.found, n)
	}
}

// health counts the enabled instances of a service. Unlike the lists of clients, it ignores protection.
func (d *Directory) health(svc naming.ServiceKey) (instances, healthy int) {
	s, _ := d.router.Service(svc)
	for _, i := range s.Effective() {
		if i.Enabled {
			instances++
			if i.Healthy {
				healthy++
			}
		}
	}
	return instances, healthy
}
