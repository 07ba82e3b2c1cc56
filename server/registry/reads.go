package registry

import (
	"math"
	"time"

	"rollcall/naming"
)

// ServiceInfo returns what a client sees of a service through a filter; an unknown service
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
	return r.views.get(svc, f, age), nil
}

// Service returns a service with everything that is stored about it.
func (r *Registry) Service(svc naming.ServiceKey) (naming.Service, bool) {
	s, ok := r.router.Service(svc)
	return s, ok || r.empty.has(svc)
}

// Instance returns one instance with its override applied. If there is none with that
// cluster, ip and port, the error is of FaultResourceUnknown.
func (r *Registry) Instance(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Instance, error) {
	if err := naming.CheckKey(svc); err != nil {
		return nil, err
	}
	s, _ := r.router.Service(svc)
	if i := s.Find(k); i != nil {
		return i, nil
	}
	rule := naming.RuleUnknown
	if len(s.Instances) == 0 {
		rule = naming.RuleEmpty
	}
	return nil, instanceError(naming.FaultResourceUnknown, rule, "ip", svc, k, "has no instance "+k.Address()+" in cluster "+k.Cluster+": see `rollcall instance list`")
}
