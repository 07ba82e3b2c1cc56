package drain

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/service/instances"
)

// place is a cluster of a service.
type place struct {
	service naming.ServiceKey
	cluster string
}

// spares have, for each place, an instance that stays in traffic while those of the place are drained. Each write is
// conditional on its spare, so two drains cannot rely on each other's instances.
type spares map[place]*naming.InstanceKey

func (s spares) of(i item) *naming.InstanceKey { return s[place{i.service, i.Cluster}] }

// has reports whether an item must stay in traffic.
func (s spares) has(i item) bool { return s.of(i) != nil && *s.of(i) == i.key() }

// division has the instances of a service that are in traffic, by whether a plan takes them out.
type division struct{ leaving, staying []naming.InstanceKey }

// stayingFor returns an instance that stays for the callers of some clusters; nil if there is none.
func (v *division) stayingFor(includes func(cluster string) bool) *naming.InstanceKey {
	if n := slices.IndexFunc(v.staying, func(k naming.InstanceKey) bool { return includes(k.Cluster) }); n >= 0 {
		return new(v.staying[n])
	}
	return nil
}

// stayingByCluster returns the first instance that stays in each cluster.
func (v *division) stayingByCluster() map[string]*naming.InstanceKey {
	first := make(map[string]*naming.InstanceKey)
	for n, k := range slices.Backward(v.staying) {
		first[k.Cluster] = &v.staying[n]
	}
	return first
}

// keepOneFor lets the last instance of an audience stay, if all of them would leave.
func (v *division) keepOneFor(a audience) {
	includes := a.includes()
	if v.stayingFor(includes) != nil {
		return
	}
	for _, k := range slices.Backward(v.leaving) {
		if includes(k.Cluster) {
			v.staying = append(v.staying, k)
			return
		}
	}
}

// lend gives the places that an audience includes, and that have no spare yet, an instance that stays for it.
func (s spares) lend(a audience, v *division) {
	includes := a.includes()
	spare := v.stayingFor(includes)
	for _, k := range v.leaving {
		if at := (place{a.Service, k.Cluster}); includes(k.Cluster) && s[at] == nil {
			s[at] = spare
		}
	}
}

// chooseSpares returns the spares of a plan. An instance of the same cluster serves every audience, so the nodes are
// asked for their callers only if a cluster would lose all its instances.
func (p *Plan) chooseSpares(ctx context.Context) spares {
	divisions := p.divide()
	var last []Target
	for svc, v := range divisions {
		staying := v.stayingByCluster()
		for _, k := range v.leaving {
			if staying[k.Cluster] == nil {
				last = append(last, Target{Service: svc, IP: k.IP, Port: k.Port, Cluster: k.Cluster})
			}
		}
	}
	audiences := p.drainer.audiences(ctx, last)
	for _, a := range audiences {
		divisions[a.Service].keepOneFor(a)
	}
	found := make(spares)
	for svc, v := range divisions {
		staying := v.stayingByCluster()
		for _, k := range v.leaving {
			found[place{svc, k.Cluster}] = staying[k.Cluster]
		}
	}
	for _, a := range audiences {
		found.lend(a, divisions[a.Service])
	}
	return found
}

// divide returns a division for each service of the plan.
func (p *Plan) divide() map[naming.ServiceKey]*division {
	divisions := make(map[naming.ServiceKey]*division)
	for svc, selected := range byService(p.targets()) {
		v := new(division)
		for _, k := range p.drainer.serving(svc) {
			if selected.match(&naming.Instance{IP: k.IP, Port: k.Port, Cluster: k.Cluster}) {
				v.leaving = append(v.leaving, k)
			} else {
				v.staying = append(v.staying, k)
			}
		}
		divisions[svc] = v
	}
	return divisions
}

// serving returns the instances of a service that are in traffic. The unhealthy ones that protection lists count only if
// there is no healthy one.
func (d *Drainer) serving(svc naming.ServiceKey) []naming.InstanceKey {
	var healthy, protected []naming.InstanceKey
	all, _ := d.instances.Select(svc, selection.Filter{})
	for n, i := range all {
		if i.InTraffic && i.Health.Healthy {
			healthy = append(healthy, instances.Key(&all[n]))
		} else if i.InTraffic {
			protected = append(protected, instances.Key(&all[n]))
		}
	}
	if len(healthy) == 0 {
		return protected
	}
	return healthy
}

// audiences returns those of the services of some targets. The ones that name clusters come first, because their
// instances serve the others too. While a node does not answer, each service is assumed to have callers.
func (d *Drainer) audiences(ctx context.Context, targets []Target) []audience {
	if len(targets) == 0 {
		return nil
	}
	w := Wait{census: true}
	h := d.waiter.Await(ctx, &w, targets, 0)
	if len(h.UnknownNodes) > 0 || ctx.Err() != nil {
		for svc := range byService(targets) {
			w.called = append(w.called, audience{Service: svc})
		}
	}
	slices.SortFunc(w.called, func(a, b audience) int {
		return cmp.Or(a.Service.Compare(b.Service), strings.Compare(b.Clusters, a.Clusters))
	})
	return slices.Compact(w.called)
}

// leaveOutSpares removes the spares from the plan, and returns those that the caller may know of.
func (p *Plan) leaveOutSpares(s spares) (names []api.InstanceName, obstacles []api.Obstacle) {
	if !slices.ContainsFunc(p.items, s.has) {
		return nil, nil
	}
	var services []naming.ServiceKey
	for _, i := range p.items {
		if s.has(i) && (!i.hidden || i.named) {
			names, services = append(names, i.name()), append(services, i.service)
		}
		p.hiddenLeft = p.hiddenLeft || s.has(i) && i.hidden
	}
	p.items = slices.DeleteFunc(p.items, s.has)
	text := message.New("stop.last-instance", "services", serviceList(slices.Compact(services)))
	return names, []api.Obstacle{lasting(text, "start another instance first, or add --force; any other selected instances stay drained until you undrain them")}
}
