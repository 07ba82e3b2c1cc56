package registry

import (
	"rollcall/consistency"
	"rollcall/naming"
)

// AbsentInstance is an instance that is not registered, but was lost recently or has an override.
type AbsentInstance struct {
	Service  naming.ServiceKey
	Key      naming.InstanceKey
	Metadata map[string]string // as far as it is known
	Drained  bool
}

// AbsentInstances returns the absent instances of some services, in no particular order. An empty
// namespace, group or name stands for all.
func (r *Registry) AbsentInstances(within naming.ServiceKey) (all []AbsentInstance) {
	fits := func(k naming.ServiceKey) bool {
		nameFits := within.Name == "" || within.Name == k.Name
		return nameFits && scope{within.Namespace, within.Group}.contains(k)
	}
	candidates := make(map[subject]*naming.Registration)
	services := []naming.ServiceKey{within}
	if within.Namespace == "" || within.Group == "" || within.Name == "" {
		services = r.router.Services(within.Namespace)
	}
	for _, svc := range services {
		if !fits(svc) {
			continue
		}
		for _, record := range r.router.Records(svc, consistency.CollectionOverrides) {
			if k, err := naming.ParseInstanceKey(record.Name); err == nil {
				candidates[subject{svc, k}] = new(naming.Registration)
			}
		}
	}
	for svc, lost := range r.clients.AllRecentlyLost(fits) {
		for _, i := range lost {
			candidates[subject{svc, i.Key()}] = i
		}
	}
	for s, i := range candidates {
		if len(r.publishedAs(s.service, s.instance)) > 0 {
			continue
		}
		if o, _ := r.currentOverride(s); o.HasValues() || i.IP != "" { // or it was lost recently
			all = append(all, AbsentInstance{s.service, s.instance, o.Apply(i).Metadata.Map(), o.Drain() != nil})
		}
	}
	return all
}
