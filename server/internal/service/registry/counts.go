package registry

import (
	"rollcall/naming"
)

// Counts returns numbers for operators. It examines no service.
func (r *Registry) Counts() naming.Counts {
	c := naming.Counts{
		Services: r.countServices(), Instances: r.countInstances(), Subscriptions: r.engine.Subscriptions(),
		EphemeralPublishers: r.clients.Clients(), PersistentPublishers: r.persistent.count(),
	}
	if r.connections != nil {
		c.Connections = r.connections.Connections()
	}
	return c
}

func (r *Registry) countServices() int {
	t, _ := r.index.count(scope{})
	return t[stateListed]
}

func (r *Registry) countInstances() (n int) {
	for _, namespace := range r.index.namespaceIDs() {
		held, _ := r.usage(namespace)
		n += held.Instances
	}
	return n
}
