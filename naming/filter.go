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
func (f Filter) View(s *Service) *ServiceInfo {
	info := &ServiceInfo{Key: s.Key, Clusters: f.Clusters}
	hosts := make([]*Instance, 0, len(s.Instances))
	inCluster := clusterSet(f.Clusters)
	healthy := 0
	for _, i := range s.Effective() {
		if !i.Enabled || !inCluster(i.Cluster) {
			continue
		}
		if i.Healthy {
			healthy++
		}
		hosts = append(hosts, i.withoutStart())
	}
	if f.HealthyOnly && healthy > 0 {
		hosts = slices.DeleteFunc(hosts, func(i *Instance) bool { return !i.Healthy })
	}
	switch info.ReachedProtection = s.protects(healthy, len(hosts)); {
	case info.ReachedProtection:
		for n, i := range hosts {
			if !i.Healthy {
				hosts[n] = i.With(func(c *Instance) { c.Healthy = true })
			}
		}
	case f.HealthyOnly && healthy == 0:
		hosts = nil
	}
	info.Hosts = hosts
	return info
}

// clusterSet returns a function that reports whether a comma separated list contains a cluster. A
// blank list contains every cluster.
func clusterSet(list string) func(string) bool {
	if strings.TrimSpace(list) == "" {
		return func(string) bool { return true }
	}
	names := strings.Split(list, ",")
	for n := range names {
		names[n] = strings.TrimSpace(names[n])
	}
	if len(names) == 1 {
		return func(c string) bool { return c == names[0] }
	}
	set := make(map[string]struct{}, len(names))
	for _, n := range names {
		set[n] = struct{}{}
	}
	return func(c string) bool { _, ok := set[c]; return ok }
}
