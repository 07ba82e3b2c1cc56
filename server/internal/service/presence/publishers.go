package presence

import (
	"rollcall/naming"
)

// Publishers returns the ip:port of each client that sends heartbeats to this node, with the number of
// its services.
func (t *Tracker) Publishers() map[string]int {
	all := make(map[string]int)
	t.mu.Lock()
	defer t.mu.Unlock()
	for publisher, services := range t.publishers {
		t.mu.Unlock() // registrations must not wait for the whole copy
		all[publisher] = services
		t.mu.Lock()
	}
	return all
}

// ServicesOf returns the services in which a client sends heartbeats to this node, in any order. It
// examines every timer.
func (t *Tracker) ServicesOf(publisher string) (services []naming.ServiceKey) {
	for n := range t.shards {
		s := &t.shards[n]
		s.mu.Lock()
		for k := range s.byKey {
			if k.publisher == publisher {
				services = append(services, k.service)
			}
		}
		s.mu.Unlock()
	}
	return services
}
