package drain

import (
	"context"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
)

// serviceCluster is a cluster of a service.
type serviceCluster struct {
	service naming.ServiceKey
	cluster string
}

// serviceInstance is an instance of a service.
type serviceInstance struct {
	service  naming.ServiceKey
	instance naming.InstanceKey
}

// guard keeps an unforced drain from harming callers. The zero value, which a forced drain has, allows everything.
type guard struct {
	// kept has the selected instances that stay in traffic, with the harm that their drain would do.
	kept map[serviceInstance]harm
	// spares maps each cluster to one instance that keeps serving its callers. Each write is conditional on its spare, so
	// two drains cannot rely on each other's instances.
	spares map[serviceCluster]*naming.InstanceKey
}

func (g guard) harmOf(i item) harm { return g.kept[serviceInstance{i.service, i.key()}] }

func (g guard) keeps(i item) bool { return g.harmOf(i) != harmless }

func (g guard) spareOf(i item) *naming.InstanceKey {
	return g.spares[serviceCluster{i.service, i.Cluster}]
}

// newGuard decides which instances of the plan must stay in traffic.
func (p *Plan) newGuard(ctx context.Context) guard {
	g := guard{kept: make(map[serviceInstance]harm), spares: make(map[serviceCluster]*naming.InstanceKey)}
	splits := make(map[naming.ServiceKey]*trafficSplit)
	var probes panics.WaitGroup
	for svc, ts := range byService(p.targets()) {
		s := p.drainer.split(svc, ts, false)
		splits[svc] = s
		probes.Go(func() { p.drainer.examineSpares(ctx, s) })
	}
	probes.Wait()
	var endangered []naming.ServiceKey
	for svc, s := range splits {
		if s.mayHarm() {
			endangered = append(endangered, svc)
		}
	}
	groups := p.drainer.callerGroups(ctx, endangered)
	for _, group := range groups {
		g.keepFor(group, splits[group.Service])
	}
	// An instance of the same cluster is the best spare, because it serves every caller of the drained one.
	for svc, s := range splits {
		for cluster, spare := range s.workingByCluster() {
			g.spares[serviceCluster{svc, cluster}] = spare
		}
	}
	for _, group := range groups {
		g.lendSpare(group, splits[group.Service])
	}
	return g
}

// examineSpares probes the checked instances that stay, until one in each cluster passes. One that fails counts as
// unhealthy: a bad release that has begun to fail stays healthy until its check has seen enough failures.
func (d *Drainer) examineSpares(ctx context.Context, s *trafficSplit) {
	needsSpare := make(map[string]bool) // by cluster
	for _, i := range s.leaving {
		if traffic.Receives(i) {
			needsSpare[i.Cluster] = true
		}
	}
	for n, i := range s.staying {
		isChecked := i.Ephemeral && s.service.ClusterOf(i.Cluster).Checks(true)
		if !needsSpare[i.Cluster] || !isChecked || !traffic.Receives(i) {
			continue
		}
		if d.instances.Examine(ctx, s.service.Key, i.Key()).Kind == checks.FoundFailing {
			s.staying[n] = i.With(func(c *naming.Instance) { c.Healthy = false })
			continue
		}
		needsSpare[i.Cluster] = false
	}
}

// mayHarm reports whether the drain could harm any group of callers. Otherwise the nodes need not be asked for them.
func (s *trafficSplit) mayHarm() bool {
	working := s.workingByCluster()
	isLastOfCluster := func(i *naming.Instance) bool { return working[i.Cluster] == nil }
	isFailing := func(i *naming.Instance) bool { return !i.Healthy }
	return slices.ContainsFunc(s.leaving, isLastOfCluster) || slices.ContainsFunc(s.staying, isFailing)
}

// workingByCluster returns the first working instance that stays in each cluster.
func (s *trafficSplit) workingByCluster() map[string]*naming.InstanceKey {
	first := make(map[string]*naming.InstanceKey)
	for _, i := range s.staying {
		if first[i.Cluster] == nil && traffic.Receives(i) {
			first[i.Cluster] = new(i.Key())
		}
	}
	return first
}

// keepFor lets working instances stay, the last one first, until the drain is harmless for a group.
func (g guard) keepFor(group callerGroup, s *trafficSplit) {
	includes := group.includes()
	before, after := s.count(includes)
	for n, i := range slices.Backward(s.leaving) {
		done := s.harmOf(before, after)
		if done == harmless {
			return
		}
		if !includes(i.Cluster) || !traffic.Receives(i) {
			continue
		}
		g.kept[serviceInstance{group.Service, i.Key()}] = done
		s.staying = append(s.staying, i)
		s.leaving = slices.Delete(s.leaving, n, n+1)
		after.add(i)
	}
}

// lendSpare gives a working instance of a group to those of its clusters that keep none.
func (g guard) lendSpare(group callerGroup, s *trafficSplit) {
	includes := group.includes()
	n := slices.IndexFunc(s.staying, func(i *naming.Instance) bool { return includes(i.Cluster) && traffic.Receives(i) })
	if n < 0 {
		return
	}
	for _, i := range s.leaving {
		at := serviceCluster{group.Service, i.Cluster}
		if includes(i.Cluster) && g.spares[at] == nil {
			g.spares[at] = new(s.staying[n].Key())
		}
	}
}

// callerGroups asks all nodes for the callers of some services. While a node does not answer, each service is assumed
// to have callers.
func (d *Drainer) callerGroups(ctx context.Context, services []naming.ServiceKey) []callerGroup {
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
	return distinct(r.groups)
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
