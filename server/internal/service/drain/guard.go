package drain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
)

// serviceInstance is an instance of a service.
type serviceInstance struct {
	service  naming.ServiceKey
	instance naming.InstanceKey
}

// guard keeps an unforced drain from harming callers. The zero value, which a forced drain has, allows everything.
type guard struct {
	// kept has the selected instances that stay in traffic, with the harm that their drain would do.
	kept map[serviceInstance]harm
	// spares maps each instance to one that keeps serving its callers. Each write is conditional on its spare, so two
	// drains cannot rely on each other's instances.
	spares map[serviceInstance]*naming.InstanceKey
}

func (g guard) harmOf(i item) harm { return g.kept[serviceInstance{i.service, i.key()}] }

func (g guard) keeps(i item) bool { return g.harmOf(i) != harmless }

func (g guard) spareOf(i item) *naming.InstanceKey {
	return g.spares[serviceInstance{i.service, i.key()}]
}

// newGuard decides which instances of the plan must stay in traffic.
func (p *Plan) newGuard(ctx context.Context) guard {
	g := guard{kept: make(map[serviceInstance]harm), spares: make(map[serviceInstance]*naming.InstanceKey)}
	services := byService(p.targets())
	groups := p.drainer.callerGroups(ctx, slices.Collect(maps.Keys(services)))
	splits := make(map[naming.ServiceKey]*trafficSplit)
	var probes panics.WaitGroup
	for svc, ts := range services {
		s := p.drainer.split(svc, ts, false)
		splits[svc] = s
		probes.Go(func() { p.drainer.examineSpares(ctx, s, groups[svc]) })
	}
	probes.Wait()
	for svc, s := range splits {
		for _, group := range groups[svc] {
			g.keepFor(group, s)
		}
		for _, part := range s.parts(groups[svc]) {
			g.lendSpare(part, s)
		}
	}
	return g
}

// parts returns the parts of a service in which a drain looks for spares, the narrowest first. They include the cluster
// of each leaving instance, even if no caller asks for it: a spare from there serves every SDK that the instance does.
func (s *trafficSplit) parts(groups []callerGroup) []callerGroup {
	var selections, clusters, others []callerGroup
	for _, g := range groups {
		if g.Selection != nil {
			selections = append(selections, g)
		} else {
			others = append(others, g)
		}
	}
	for _, i := range s.leaving {
		clusters = append(clusters, callerGroup{Service: s.service.Key, Clusters: i.Cluster})
	}
	return slices.Concat(selections, distinct(clusters), others)
}

// examineSpares probes the checked instances that stay, until one in each part passes. One that fails counts as
// unhealthy: a bad release that has begun to fail stays healthy until its check has seen enough failures.
func (d *Drainer) examineSpares(ctx context.Context, s *trafficSplit, groups []callerGroup) {
	passed := make(map[naming.InstanceKey]bool)
	for _, part := range s.parts(groups) {
		includes := part.includes()
		works := func(i *naming.Registration) bool { return includes(i) && traffic.Receives(i) }
		hasPassed := func(i *naming.Registration) bool { return passed[i.Key()] && includes(i) }
		if !slices.ContainsFunc(s.leaving, works) || slices.ContainsFunc(s.staying, hasPassed) {
			continue
		}
		for n, i := range s.staying {
			isChecked := i.Ephemeral && s.service.ClusterOf(i.Cluster).Checks(true)
			if !isChecked || !works(i) {
				continue
			}
			if d.instances.Examine(ctx, s.service.Key, i.Key()).Kind != checks.FoundFailing {
				passed[i.Key()] = true
				break
			}
			s.staying[n] = i.With(func(c *naming.Registration) { c.Healthy = false })
		}
	}
}

// keepFor lets working instances stay, the last one first, until the drain is harmless for a group.
func (g guard) keepFor(group callerGroup, s *trafficSplit) {
	includes := group.includes()
	before, after := s.count(includes)
	for n, i := range slices.Backward(s.leaving) {
		done := s.harmOf(group, before, after)
		if done == harmless {
			return
		}
		if !includes(i) || !traffic.Receives(i) {
			continue
		}
		g.kept[serviceInstance{group.Service, i.Key()}] = done
		s.staying = append(s.staying, i)
		s.leaving = slices.Delete(s.leaving, n, n+1)
		after.add(i)
	}
}

// lendSpare makes a working instance of a part the spare of those of its leaving instances that have none. One from
// the same cluster is preferred, because an instance has only one spare for all its callers.
func (g guard) lendSpare(part callerGroup, s *trafficSplit) {
	includes := part.includes()
	var first *naming.InstanceKey
	byCluster := make(map[string]*naming.InstanceKey)
	for _, i := range s.staying {
		if byCluster[i.Cluster] == nil && includes(i) && traffic.Receives(i) {
			byCluster[i.Cluster] = new(i.Key())
			first = cmp.Or(first, byCluster[i.Cluster])
		}
	}
	for _, i := range s.leaving {
		at := serviceInstance{part.Service, i.Key()}
		if includes(i) {
			g.spares[at] = cmp.Or(g.spares[at], byCluster[i.Cluster], first)
		}
	}
}

// callerGroups asks all nodes for the callers of some services. While a node does not answer, each service is assumed
// to have callers.
func (d *Drainer) callerGroups(ctx context.Context, services []naming.ServiceKey) map[naming.ServiceKey][]callerGroup {
	if len(services) == 0 {
		return nil
	}
	var q question
	for _, svc := range services {
		q.Targets = append(q.Targets, Target{Service: svc})
	}
	r := d.waiter.askOnce(ctx, new(Wait), q)
	if len(r.UnknownNodes) > 0 {
		for _, svc := range services {
			r.groups = append(r.groups, callerGroup{Service: svc})
		}
	}
	groups := make(map[naming.ServiceKey][]callerGroup)
	for _, g := range distinct(r.groups) {
		groups[g.Service] = append(groups[g.Service], g)
	}
	return groups
}

// leaveOutKept removes the instances that a guard keeps from the plan, and returns those that the caller may know of.
func (p *Plan) leaveOutKept(g guard) (names []api.InstanceName, obstacles []api.Obstacle) {
	services := make(map[harm][]naming.ServiceKey) // that the caller may know of
	done := make(map[harm]bool)
	for _, i := range p.items {
		if !g.keeps(i) {
			continue
		}
		done[g.harmOf(i)] = true
		p.hiddenLeft = p.hiddenLeft || i.hidden
		if !i.hidden || i.named {
			names = append(names, i.name())
			services[g.harmOf(i)] = append(services[g.harmOf(i)], i.service)
		}
	}
	p.items = slices.DeleteFunc(p.items, g.keeps)
	const fix = "start another instance first, or add --force; " +
		"any other selected instances stay drained until you undrain them"
	if done[emptied] {
		text := message.New("stop.last-instance", "services", serviceList(services[emptied]))
		obstacles = append(obstacles, lasting(text, fix))
	}
	if done[protected] {
		text := message.New("stop.threshold", "services", serviceList(services[protected]))
		obstacles = append(obstacles, lasting(text, "drain the failing instances first, or add --force"))
	}
	return names, obstacles
}
