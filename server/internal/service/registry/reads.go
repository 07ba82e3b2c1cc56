package registry

import (
	"math"
	"time"

	"rollcall/naming"
)

// ServiceInfo returns a client's list of a service, with a filter; an unknown service
// has no hosts. It implements push.Source.
func (r *Registry) ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo {
	return r.views.get(svc, f, math.MaxInt64)
}

// List is ServiceInfo for an answer to a client that may have a list from another node. The time of
// the list is less than age ago: clients drop those that are older than their own. It fails
// while the list may be incomplete.
func (r *Registry) List(svc naming.ServiceKey, f naming.Filter, age time.Duration) (*naming.ServiceInfo, error) {
	if err := r.ListsReady(); err != nil {
		return nil, err
	}
	list := r.views.get(svc, f, age)
	if r.Withholds(list) {
		return nil, errListUnknown
	}
	return list, nil
}

// Service returns a service with everything that is stored about it.
func (r *Registry) Service(svc naming.ServiceKey) (naming.Service, bool) {
	s, ok := r.router.Service(svc)
	return s, ok || r.empty.has(svc)
}

// serviceFor returns a service with at least the instances of the keys; nil stands for all. One copy
// of the service costs less than a scan for each of many keys.
func (r *Registry) serviceFor(svc naming.ServiceKey, keys []naming.InstanceKey) (s naming.Service) {
	if len(keys) == 1 {
		s, _ = r.router.ServiceAt(svc, keys[0])
	} else {
		s, _ = r.router.Service(svc)
	}
	return s
}

var _ naming.Addresses = (*Registry)(nil)

// PublishesAddress implements [naming.Addresses].
func (r *Registry) PublishesAddress(svc naming.ServiceKey, ip string, port int) bool {
	publisher := naming.Address(ip, port)
	return r.router.Store(true).Published(svc, publisher) != nil || r.router.Store(false).Published(svc, publisher) != nil
}

// InstancesAt implements [naming.Addresses].
func (r *Registry) InstancesAt(svc naming.ServiceKey, ip string, port int) (found []*naming.Registration) {
	for _, d := range r.router.AtAddress(svc, ip, port) {
		found = append(found, d.Instance)
	}
	return found
}

// Instance returns one instance with its override applied. If there is none with that
// cluster, ip and port, the error is of FaultResourceUnknown.
func (r *Registry) Instance(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Registration, error) {
	if err := naming.CheckKey(svc); err != nil {
		return nil, err
	}
	s, _ := r.router.ServiceAt(svc, k)
	if i := s.Find(k); i != nil {
		return i, nil
	}
	rule := naming.RuleUnknown
	if !r.Populated(svc) {
		rule = naming.RuleEmpty
	}
	return nil, instanceError(naming.FaultResourceUnknown, rule, "ip", svc, k, "has no instance "+k.Address()+" in cluster "+k.Cluster+": see `rollcall instance list`")
}
