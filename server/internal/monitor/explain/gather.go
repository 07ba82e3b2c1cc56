package explain

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/events"
	"rollcall/server/internal/request/panics"
)

// gathering has the answers of all nodes about some addresses of a service.
type gathering struct {
	serviceFacts
	instances map[string]*api.Instance // by instanceKey
	health    map[string]*api.Message  // by instanceKey
	views     []fanout.Answer[nodeView]
}

// viewQuestion asks a node for its own data about some addresses of a service.
type viewQuestion struct {
	Service   naming.ServiceKey
	Addresses []selection.Address
	Refused   bool // it asks only for refused registrations
}

// nodeView is the answer of a node, by instanceKey.
type nodeView struct {
	Instances map[string]string // see viewOf
	Checks    map[string]api.CheckState
	Refused   []problemapi.Condition
}

// viewOf describes the values of an instance that decide whether it gets traffic.
func viewOf(i *naming.Registration) string {
	return fmt.Sprintf("%s enabled=%t weight=%g", naming.HealthWord(i.Healthy), i.Enabled, i.Weight)
}

func (x *Explainer) localView(_ context.Context, q viewQuestion) (nodeView, error) {
	if q.Refused {
		return nodeView{Refused: x.localRefusals(q)}, nil
	}
	asked := make(map[selection.Address]bool, len(q.Addresses))
	for _, a := range q.Addresses {
		asked[selection.Address{IP: naming.CanonicalHost(a.IP), Port: a.Port}] = true
	}
	isAsked := func(ip string, port int) bool {
		host := naming.CanonicalHost(ip)
		return asked[selection.Address{IP: host, Port: port}] || asked[selection.Address{IP: host, Port: selection.AnyPort}]
	}
	view := nodeView{Instances: make(map[string]string), Checks: make(map[string]api.CheckState)}
	s, _ := x.from.Registry.Service(q.Service)
	probed := false
	for _, i := range s.Effective() {
		if isAsked(i.IP, i.Port) {
			key := instanceKey(i.Cluster, selection.Address{IP: i.IP, Port: i.Port})
			view.Instances[key], probed = viewOf(i), probed || s.ClusterOf(i.Cluster).Checks(i.Ephemeral)
		}
	}
	if !probed {
		return view, nil
	}
	for _, c := range x.from.Checker.StatesWhere(q.Service, func(k naming.InstanceKey) bool { return isAsked(k.IP, k.Port) }) {
		view.Checks[instanceKey(c.Cluster, selection.Address{IP: c.IP, Port: c.Port})] = c
	}
	return view, nil
}

// isClient reports whether a caller has the id or the IP address of a question.
func isClient(c api.Caller, client string) bool {
	return c.Client == client || naming.SameHost(c.IP, client)
}

// gather asks all nodes about a service. Its questions run at once, so it takes about [fanout.Timeout] at most.
func (x *Explainer) gather(ctx context.Context, q Question, svc naming.ServiceKey, of []*subject, addresses []selection.Address) gathering {
	g := gathering{serviceFacts: serviceFacts{service: svc, switches: x.from.Registry.Switches(), client: q.Client}, instances: make(map[string]*api.Instance)}
	_, g.kind = x.from.Router.Stat(svc)
	service, _ := x.from.Registry.Service(svc)
	var present []api.Instance
	for _, s := range of {
		if s.instance != nil {
			present = append(present, *s.instance)
		}
	}
	var calls panics.WaitGroup
	var settings api.Events
	var health []*api.Message
	calls.Go(func() { g.views, g.missing = x.views.AskAll(ctx, fanout.Timeout, viewQuestion{svc, addresses, false}) })
	calls.Go(func() { health, _ = x.from.Instances.CompleteWithHealth(ctx, svc, present) })
	calls.Go(func() { g.subscribers = slices.Clone(x.from.Callers.Subscribers(ctx, svc, false, q.After).Items) })
	if q.Client != "" {
		calls.Go(func() {
			pollers := x.from.Waiter.Pollers(ctx, svc)
			g.pollers = slices.DeleteFunc(pollers, func(p api.Poller) bool { return !isClient(p.Caller, q.Client) })
		})
	}
	if service.Settings != nil && !service.Settings.NoThreshold {
		calls.Go(func() { // the query is valid
			kinds := kindList(api.EventProtected, api.EventServiceChanged, api.EventServiceCreated)
			settings, _ = x.from.Events.Query(ctx, api.EventQuery{
				ServiceName: api.ServiceNameOf(svc), Kind: kinds,
			}, naming.AllVisible())
		})
	}
	calls.Wait()

	g.health = make(map[string]*api.Message)
	for n := range present {
		key := instanceKey(present[n].Cluster, addressOf(&present[n]))
		g.instances[key], g.health[key] = &present[n], health[n]
	}
	var filter naming.Filter
	if q.Client != "" {
		if g.subscribers = slices.DeleteFunc(g.subscribers, func(s api.Subscriber) bool { return !isClient(s.Caller, q.Client) }); len(g.subscribers) == 1 {
			filter.Clusters = g.subscribers[0].Clusters
		}
	}
	for n := range settings.Items {
		events.HideClient(&settings.Items[n], q.Identified)
	}
	g.protection = protectionOf(&service, filter)
	g.protection.events = slices.DeleteFunc(settings.Items, func(e api.Event) bool {
		return e.Kind != api.EventProtected && !strings.Contains(e.New, "protectThreshold")
	})
	return g
}

// protectionOf describes the list of a service for a filter.
func protectionOf(s *naming.Service, filter naming.Filter) protection {
	p := protection{active: filter.View(s).ReachedProtection}
	if s.Settings != nil && !s.Settings.NoThreshold {
		p.threshold = &s.Settings.ProtectThreshold
	}
	unprotected := *s
	unprotected.Settings = nil
	for _, i := range filter.View(&unprotected).Hosts {
		if p.total++; i.Healthy {
			p.healthy++
		}
	}
	return p
}
