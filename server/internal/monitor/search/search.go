// Package search finds services, configurations, hosts, instances, clients and nodes in all namespaces.
//
// It keeps no index. A search makes one pass over the names of services and configurations, and one over the
// instances if its text can be an address. Without a hit, a second pass looks for similar names. It asks the other
// nodes for clients, listeners and removed instances, in goroutines that end before it returns.
package search

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/events"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/registry"
)

// Finder searches the parts of a node. Safe for concurrent use.
type Finder struct {
	Registry  *registry.Registry
	Router    *consistency.Router
	Configs   *appconfig.Store
	Listeners *delivery.Directory
	Clients   *callers.Directory
	Events    *events.Log
	Nodes     func() []api.NodeState
	Outages   func() map[naming.ServiceKey]bool // returns a new map
}

// Query is a valid [api.SearchQuery], with what its caller may read.
type Query struct {
	Text, Namespace   string
	Services, Configs naming.Visibility
	Listened          naming.Visibility // the configurations whose listeners it may identify
	Operator          bool              // clients and nodes
}

// Find returns the best hits.
func (f *Finder) Find(ctx context.Context, q Query) (out api.SearchResult, err error) {
	var clients api.List[api.Client]
	var removals api.Events
	var listened []delivery.Listened
	var silent []string
	var asking panics.WaitGroup
	address, invalid := selection.ParseAddress(q.Text)
	addressLike := strings.ContainsAny(q.Text, ".:")
	if q.Operator {
		asking.Go(func() {
			// The services are hits of their own, so they name no client.
			var noService naming.Visibility
			clients, _ = f.Clients.Clients(ctx, api.ClientsQuery{Text: q.Text}, "", api.DefaultPageSize, noService)
		})
	}
	if addressLike && invalid == nil {
		asking.Go(func() { removals = f.removalsAt(ctx, address, q) })
	}
	if ip, err := netip.ParseAddr(naming.WithoutBrackets(q.Text)); err == nil {
		asking.Go(func() { listened, silent = f.Listeners.ListenedBy(ctx, ip.Unmap().String(), "", q.Listened) })
	}

	best := newRanking(q)
	out.Services = f.addServices(best, q)
	out.Configurations, err = f.addConfigs(ctx, best, q)
	if addressLike {
		f.addInstances(best, q)
	}
	if q.Operator {
		f.addNodes(best)
	}
	asking.Wait()

	for _, c := range clientHits(clients.Items) {
		best.add(c, max(best.fit(c.Name), best.fit(c.App)))
		if addressLike && best.fit(c.Name) >= beginning {
			best.addHost(c.Name, best.fit(c.Name))
		}
	}
	if len(listened) > 0 {
		best.addHost(address.IP, whole)
	}
	f.addRemoved(best, removals.Items)
	if len(best.best) == 0 && err == nil {
		err = f.addSimilar(ctx, best, q)
	}
	out.Hits = best.hits()
	out.Missing = slices.Compact(slices.Sorted(slices.Values(slices.Concat(clients.Missing, removals.Missing, silent))))
	return out, err
}

func (f *Finder) addNodes(best *ranking) {
	for _, n := range f.Nodes() {
		if best.fit(n.Name) > none {
			best.add(api.SearchHit{Kind: api.HitNode, Name: n.Name}, best.fit(n.Name))
		}
	}
}

// clientHits returns one hit for each application of a host.
func clientHits(clients []api.Client) (hits []api.SearchHit) {
	for _, c := range clients {
		if k := slices.IndexFunc(hits, func(h api.SearchHit) bool { return h.Name == c.IP && h.App == c.App }); k >= 0 {
			hits[k].Client = ""
			continue
		}
		hits = append(hits, api.SearchHit{Kind: api.HitClient, Name: c.IP, Client: c.Client, App: c.App})
	}
	return hits
}

// addServices returns the number of services that a list of the namespace shows for the text.
func (f *Finder) addServices(best *ranking, q Query) int {
	listed := registry.ServiceQuery{Namespace: q.Namespace, Search: q.Text, Visible: q.Services, Size: hitsHere}
	here := f.Registry.Services(listed)
	if !strings.Contains(q.Text, "=") {
		expired := f.Outages() // a failing service is still found, as in the list
		for _, k := range f.Registry.Search(naming.Search{Visible: q.Services}) {
			if best.fit(k.Grouped()) > none {
				best.add(hitOf(api.HitService, k), best.fit(k.Name))
				delete(expired, k)
			}
		}
		for k := range expired {
			if best.fit(k.Grouped()) > none && q.Services.Shows(k) {
				best.add(hitOf(api.HitService, k), best.fit(k.Name))
			}
		}
		return here.Total
	}
	listed.Namespace = ""
	listed.Visible = q.Services.Narrow(func(k naming.ServiceKey) bool { return k.Namespace != q.Namespace })
	for _, row := range append(here.Rows, f.Registry.Services(listed).Rows...) {
		best.add(hitOf(api.HitService, row.ServiceKey()), best.fit(row.Service))
	}
	return here.Total
}

// addConfigs returns the number of matching configurations in the namespace, without removed ones.
func (f *Finder) addConfigs(ctx context.Context, best *ranking, q Query) (here int, err error) {
	pattern := best.text
	if !strings.Contains(pattern, "*") {
		pattern = "*" + pattern + "*"
	}
	filter := appconfig.Filter{Visible: q.Configs.Narrow(func(k naming.ServiceKey) bool {
		return naming.Matches(pattern, strings.ToLower(k.Name))
	})}
	keys, err := f.Configs.Keys(ctx, filter)
	if err != nil {
		return 0, err
	}
	for _, k := range keys {
		best.add(hitOf(api.HitConfiguration, k), best.fit(k.Name))
		if k.Namespace == q.Namespace {
			here++
		}
	}
	filter.Removed = true
	keys, err = f.Configs.Keys(ctx, filter)
	for _, k := range keys {
		hit := hitOf(api.HitConfiguration, k)
		hit.Removed = true
		best.add(hit, best.fit(k.Name))
	}
	return here, err
}

// addInstances adds the registered instances whose address begins with the text or is another spelling of it, and their hosts.
func (f *Finder) addInstances(best *ranking, q Query) {
	address, invalid := selection.ParseAddress(q.Text)
	fitOf := func(i *naming.Registration) fit {
		if invalid == nil && address.Matches(i.IP, i.Port) {
			return whole
		}
		return best.fit(i.Key().Address())
	}
	for _, k := range f.Registry.Search(naming.Search{Visible: q.Services}) {
		for _, d := range f.Router.Matching(k, func(i *naming.Registration) bool { return fitOf(i) >= beginning }) {
			i := d.Instance
			best.add(instanceHit(k, selection.Address{IP: i.IP, Port: i.Port}), fitOf(i))
			if address.Port == selection.AnyPort {
				best.addHost(i.IP, fitOf(i))
			}
		}
	}
}

// removalsAt returns the latest removals of instances at an address.
func (f *Finder) removalsAt(ctx context.Context, a selection.Address, q Query) api.Events {
	var kinds []string
	for _, kind := range api.EventKinds() {
		if kind.Removal() {
			kinds = append(kinds, string(kind))
		}
	}
	query := api.EventQuery{Address: a.String(), Kind: strings.Join(kinds, ","), Page: api.Page{Size: api.MaxPageSize}}
	found, _ := f.Events.Query(ctx, query, q.Services) // the query is valid, and nobody reads the answer after the context has ended
	return found
}

// addRemoved adds the instances of some removals that have not registered again.
func (f *Finder) addRemoved(best *ranking, removals []api.Event) {
	for _, e := range removals {
		colon := strings.LastIndexByte(e.Address, ':') // an IPv6 address of an event has no brackets
		port, err := naming.ParsePort(e.Address[colon+1:])
		a := selection.Address{IP: e.Address[:max(colon, 0)], Port: port}
		k := naming.ServiceKey{Namespace: e.Namespace, Group: e.Group, Name: e.Service}
		if err != nil || len(f.Router.AtAddress(k, a.IP, a.Port)) > 0 {
			continue
		}
		hit := instanceHit(k, a)
		hit.Removed = true
		best.add(hit, whole)
		best.addHost(a.IP, part)
	}
}

func hitOf(kind string, k naming.ServiceKey) api.SearchHit {
	return api.SearchHit{Kind: kind, Name: k.Name, Namespace: k.Namespace, Group: k.Group}
}

func instanceHit(k naming.ServiceKey, a selection.Address) api.SearchHit {
	return api.SearchHit{Kind: api.HitInstance, Name: a.String(), Namespace: k.Namespace, Group: k.Group, Service: k.Name}
}
