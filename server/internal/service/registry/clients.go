package registry

import (
	"maps"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
)

// Clients returns all publishers and gRPC connections, in any order. The HTTP front end adds
// the subscribers over UDP. It examines every service.
func (r *Registry) Clients() []naming.Client {
	type key struct {
		id        string
		ephemeral bool
	}
	found := make(map[key]naming.Client)
	for _, c := range r.connections.Clients() {
		found[key{c.ID, c.Ephemeral}] = c
	}
	for _, svc := range r.router.Services("") {
		r.publications(svc, func(c naming.Client, _ consistency.Publication) {
			had, ok := found[key{c.ID, c.Ephemeral}]
			newerHeartbeat := !had.Connection && had.Updated.Before(c.Updated)
			if !ok || newerHeartbeat {
				found[key{c.ID, c.Ephemeral}] = c
			}
		})
	}
	return slices.Collect(maps.Values(found))
}

// PublishedBy returns the instances of one client, sorted by service. It examines every
// service.
func (r *Registry) PublishedBy(id string, ephemeral bool) []naming.Published {
	var out []naming.Published
	for _, svc := range r.router.Services("") {
		for _, p := range r.Publishers(svc) {
			if p.Client == id && p.Instance.Ephemeral == ephemeral {
				out = append(out, p)
			}
		}
	}
	return out
}

// Publishers returns every instance of a service with its client. An instance of several
// clients is listed for each of them.
func (r *Registry) Publishers(svc naming.ServiceKey) []naming.Published {
	var out []naming.Published
	r.publications(svc, func(c naming.Client, p consistency.Publication) {
		for _, i := range p.Instances {
			out = append(out, naming.Published{Service: svc, Client: c.ID, Instance: i})
		}
	})
	return out
}

// publications calls fn with each publication of a service and its client.
func (r *Registry) publications(svc naming.ServiceKey, fn func(naming.Client, consistency.Publication)) {
	for _, ephemeral := range [...]bool{true, false} {
		for _, p := range r.router.Store(ephemeral).Publications(svc) {
			c := naming.Client{ID: p.Publisher, Ephemeral: ephemeral, Connection: true}
			if i := p.Instances[0]; p.Publisher == i.Key().Address() {
				c.Connection, c.IP, c.Port, c.Updated = false, i.IP, i.Port, r.started
				if ephemeral {
					c.Updated = r.clients.LastHeartbeat(svc, p.Publisher)
				}
			}
			fn(c, p)
		}
	}
}

// Responsible returns the address, of HTTP, of the node that owns the HTTP client at
// ip:port.
func (r *Registry) Responsible(ip string, port int) string {
	if owner := r.cluster.Owner(naming.Address(ip, port)); owner != nil {
		return owner.Address()
	}
	return r.cfg.Address
}

// Populated reports whether a service has an instance.
func (r *Registry) Populated(svc naming.ServiceKey) bool {
	st, _ := r.router.Stat(svc)
	return st.Instances > 0
}
