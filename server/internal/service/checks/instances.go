package checks

import (
	"encoding/json"
	"maps"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
)

// Ephemeral has the ephemeral instances.
type Ephemeral interface {
	Ready() error
	Service(k naming.ServiceKey) (naming.Service, bool)
	ServiceAt(svc naming.ServiceKey, k naming.InstanceKey) (naming.Service, bool)
	// Starting returns an instance whose client is at this node, and whose process is starting; otherwise nil.
	Starting(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Registration, naming.Life)
	// Admit ends the start of the process that began at a time.
	Admit(svc naming.ServiceKey, k naming.InstanceKey, began naming.Stamp, cause consistency.Cause)
}

// EphemeralChanged is a listener of the ephemeral store. A service without a check costs one lookup.
func (c *Checker) EphemeralChanged(e consistency.ServiceChanged) {
	if _, checked := c.followed.Load(e.Service); checked {
		c.planReview(e.Service)
	}
}

// readService returns a service with the instances that may have a check. complete is false while this node may lack some.
func (c *Checker) readService(svc naming.ServiceKey) (s naming.Service, complete bool) {
	s, _ = c.store.Service(svc)
	checksEphemeral := func(cluster *naming.Cluster) bool { return cluster.Checks(true) }
	if len(s.Instances) > 0 || !slices.ContainsFunc(slices.Collect(maps.Values(s.Clusters)), checksEphemeral) {
		c.followed.Delete(svc)
		return s, true
	}
	c.followed.Store(svc, struct{}{}) // before the read, so that no change is lost
	complete = c.ephemeral.Ready() == nil
	e, _ := c.ephemeral.Service(svc)
	s.Instances, s.Lives = e.Instances, e.Lives
	return s, complete
}

// find returns a registered instance with its process, or nil. Reading its service would sort all instances.
func (c *Checker) find(i Instance) (_ *naming.Registration, process string) {
	for _, instance := range c.store.Published(i.Service, i.Address()) {
		if instance.Key() == i.InstanceKey {
			return instance, ""
		}
	}
	s, _ := c.ephemeral.ServiceAt(i.Service, i.InstanceKey)
	return instanceIn(&s, i.InstanceKey)
}

// instanceIn is like [Checker.find] for a service that has been read.
func instanceIn(s *naming.Service, k naming.InstanceKey) (_ *naming.Registration, process string) {
	n, found := s.Index(k)
	if !found {
		return nil, ""
	}
	return s.Instances[n], s.LifeAt(n).Process(s.Instances[n])
}

// clusterOf returns the settings of an instance's cluster, like [naming.Service.ClusterOf].
func (c *Checker) clusterOf(i Instance) *naming.Cluster {
	r := c.store.Record(consistency.ClusterKey(i.Service, i.Cluster))
	if cluster := new(naming.Cluster); r.Version != 0 && json.Unmarshal(r.Value, cluster) == nil {
		return cluster
	}
	return naming.DefaultClusterSettings()
}
