package registry

import (
	"hash/maphash"
	"sync"

	"rollcall/consistency"
	"rollcall/naming"
)

// Counts returns numbers for operators. It examines no service.
func (r *Registry) Counts() naming.Counts {
	c := naming.Counts{
		Services: r.countServices(), Instances: r.countInstances(), Subscriptions: r.engine.Subscriptions(),
		EphemeralPublishers: r.clients.Clients(), PersistentPublishers: r.addresses.count(),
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

// addressCount counts the distinct addresses of the instances in a store.
type addressCount struct {
	seed maphash.Seed

	mu        sync.Mutex
	instances map[uint64]int32 // by the hash of their address, which takes less memory than its text
}

// newAddressCount follows a store that has not started.
func newAddressCount(store consistency.Reader) *addressCount {
	a := &addressCount{seed: maphash.MakeSeed(), instances: make(map[uint64]int32)}
	for _, k := range store.Services("") {
		for _, d := range store.Matching(k, func(*naming.Instance) bool { return true }) {
			a.add(d.Instance, 1)
		}
	}
	store.Watch(func(c consistency.Change) {
		switch {
		case c.Before == nil && c.After != nil:
			a.add(c.After, 1)
		case c.Before != nil && c.After == nil:
			a.add(c.Before, -1)
		}
	})
	return a
}

func (a *addressCount) add(i *naming.Instance, delta int32) {
	hash := maphash.Comparable(a.seed, naming.InstanceKey{IP: i.IP, Port: i.Port})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.instances[hash] += delta
	if a.instances[hash] <= 0 {
		delete(a.instances, hash)
	}
}

func (a *addressCount) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.instances)
}
