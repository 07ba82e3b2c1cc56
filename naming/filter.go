package naming

import (
	"slices"
	"strings"
)

// Filter selects the instances that a client sees. It is comparable: equal filters share one
// [ServiceInfo].
type Filter struct {
	Clusters    string // comma separated names, blank for all; returned to the client unchanged
	HealthyOnly bool
}

// View returns the list for a client: the enabled instances of the clusters, with HealthyOnly
// reduced to the healthy ones, then protection (semantics.md S1 to S4). If no instance is healthy,
// HealthyOnly has no effect while protection is active. Hosts keep the order of s.
//
// Starting instances are left out, unless the list has no other one to offer.
func (f Filter) View(s *Service) *ServiceInfo {
	info, _ := f.view(s)
	return info
}

func (f Filter) view(s *Service) (info *ServiceInfo, listsStarting bool) {
	all := s.Effective()
	info = f.list(s, all)
	takesCalls := func(i *Registration) bool { return i.Healthy && i.Weight > 0 }
	if slices.ContainsFunc(info.Hosts, takesCalls) || !slices.ContainsFunc(all, isStarting) {
		return info, false
	}
	if !s.Protects(0, 1) { // an operator has chosen the empty list
		return info, false
	}
	all = slices.Clone(all)
	for n, i := range all {
		if i.Starting {
			all[n] = i.With(func(c *Registration) {
				c.Starting = false
				c.Healthy = true
			})
		}
	}
	return f.list(s, all), true
}

// list returns the list of some effective instances, without the starting ones.
func (f Filter) list(s *Service, all []*Registration) *ServiceInfo {
	info := &ServiceInfo{Key: s.Key, Clusters: f.Clusters}
	hosts := make([]*Registration, 0, len(s.Instances))
	inCluster := clusterSet(f.Clusters, s.Instances)
	healthy := 0
	for _, i := range all {
		if !i.Enabled || i.Starting || !inCluster(i.Cluster) {
			continue
		}
		if i.Healthy {
			healthy++
		}
		hosts = append(hosts, i.withoutStart())
	}
	if f.HealthyOnly && healthy > 0 {
		hosts = slices.DeleteFunc(hosts, func(i *Registration) bool { return !i.Healthy })
	}
	switch info.ReachedProtection = s.Protects(healthy, len(hosts)); {
	case info.ReachedProtection:
		for n, i := range hosts {
			if !i.Healthy {
				hosts[n] = i.With(func(c *Registration) { c.Healthy = true })
			}
		}
	case f.HealthyOnly && healthy == 0:
		hosts = nil
	}
	info.Hosts = hosts
	return info
}

// clusterSet returns a function that reports whether a comma separated list contains the cluster of one of
// the instances. A blank list contains every cluster. Its memory does not grow with the list.
func clusterSet(list string, instances []*Registration) func(string) bool {
	if only := strings.TrimSpace(list); !strings.Contains(only, ",") {
		return func(c string) bool { return only == "" || c == only }
	}
	listed := make(map[string]bool)
	for _, i := range instances {
		listed[i.Cluster] = false
	}
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if _, exists := listed[name]; exists {
			listed[name] = true
		}
	}
	return func(c string) bool { return listed[c] }
}
