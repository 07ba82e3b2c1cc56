package registry

import (
	"hash/maphash"
	"slices"

	"rollcall/naming"
)

// totals returns the counts that need no look at each instance.
func (r *Registry) totals() naming.Counts {
	c := naming.Counts{EphemeralPublishers: r.clients.Clients(), Subscriptions: r.engine.Subscriptions()}
	if r.connections != nil {
		c.Connections = r.connections.Connections()
	}
	for _, k := range r.serviceKeys("") {
		st, _ := r.router.Stat(k)
		c.Services++
		c.Instances += st.Instances
	}
	return c
}

// Counts returns numbers for operators. It examines every persistent instance.
func (r *Registry) Counts() naming.Counts {
	c, seed := r.totals(), maphash.MakeSeed()
	var addresses []uint64 // hashes: a set of the texts would take far more memory at each scrape
	for _, k := range r.serviceKeys("") {
		if st, kind := r.router.Stat(k); kind == naming.KindPersistent && st.Instances > 0 {
			s, _ := r.router.Service(k)
			for _, i := range s.Instances {
				addresses = append(addresses, maphash.Comparable(seed, naming.InstanceKey{IP: i.IP, Port: i.Port}))
			}
		}
	}
	slices.Sort(addresses)
	c.PersistentPublishers = len(slices.Compact(addresses))
	return c
}
