package registry

import (
	"slices"
	"strings"

	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// maxRecounted is the number of instances up to which each reader makes its own summary. That takes a few
// microseconds, and most services are that small.
const maxRecounted = 64

// Summary is a service as operators see it, with its counts. It is immutable.
type Summary struct {
	Settings  *naming.Settings       // nil: none
	Effective []*naming.Registration // see [naming.Service.Effective]
	Clusters  []ClusterSummary       // those with instances or settings, sorted by name

	Healthy, Disabled, InTraffic, Overridden int
	Protected                                bool // the protection threshold is reached
}

// ClusterSummary is the part of a [Summary] for one cluster.
type ClusterSummary struct {
	Name       string
	Settings   *naming.Cluster // the defaults unless Configured
	Configured bool
	Effective  []*naming.Registration
	Healthy    int
}

// Summary returns the summary of a service, and whether it is listed. Until the service changes, that costs the same
// for any number of instances.
func (r *Registry) Summary(svc naming.ServiceKey) (*Summary, bool) {
	s, stored := r.index.summary(svc)
	return s, stored || r.empty.has(svc)
}

// summary also reports whether a store has the service.
func (x *index) summary(k naming.ServiceKey) (_ *Summary, stored bool) {
	kept := x.get(k).summary // before the service is read, so that a change in between discards the result
	if kept != nil && kept.Load() != nil {
		return kept.Load(), true
	}
	s, stored := x.router.Service(k)
	out := summarize(&s)
	if kept != nil && stored {
		kept.Store(out)
	}
	return out, stored
}

func summarize(s *naming.Service) *Summary {
	fallback := s.Fallback()
	out := &Summary{Settings: s.Settings, Effective: s.Effective(), Protected: fallback.Protected}
	for n, i := range out.Effective {
		if !i.Enabled {
			out.Disabled++
		}
		if traffic.ReceivesIn(i, fallback) {
			out.InTraffic++
		}
		if s.OverrideOf(s.Instances[n]) != nil {
			out.Overridden++
		}
	}
	out.Clusters = summarizeClusters(s, out.Effective)
	for _, c := range out.Clusters {
		out.Healthy += c.Healthy
	}
	return out
}

func summarizeClusters(s *naming.Service, effective []*naming.Registration) (all []ClusterSummary) {
	for _, name := range s.ClusterNames() {
		c := ClusterSummary{Name: name, Settings: s.ClusterOf(name), Configured: s.Clusters[name] != nil}
		size := 0
		for ; size < len(effective) && effective[size].Cluster == name; size++ { // they are sorted by cluster
			if effective[size].Healthy {
				c.Healthy++
			}
		}
		c.Effective = effective[:size:size]
		effective = effective[size:]
		all = append(all, c)
	}
	return all
}

// Cluster returns the summary of a cluster, and whether it has instances or settings.
func (s *Summary) Cluster(name string) (ClusterSummary, bool) {
	n, found := slices.BinarySearchFunc(s.Clusters, name, func(c ClusterSummary, name string) int {
		return strings.Compare(c.Name, name)
	})
	if !found {
		return ClusterSummary{Name: name, Settings: naming.DefaultClusterSettings()}, false
	}
	return s.Clusters[n], true
}

// states returns those of shownStates.
func (s *Summary) states() (out states) {
	instances := len(s.Effective)
	out = out.with(stateOverridden, s.Overridden > 0)
	out = out.with(stateUnhealthy, s.Healthy < instances)
	out = out.with(stateEmpty, instances == 0)
	out = out.with(stateProtected, s.Protected)
	return out.with(stateNoTraffic, instances > 0 && s.InTraffic == 0)
}
