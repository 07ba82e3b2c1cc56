package registry

import (
	"slices"
	"time"

	"rollcall/naming"
)

// Clients returns all publishers and gRPC connections, in any order. The HTTP front end adds the subscribers over UDP.
// Only the connections to this node have the time of their last contact; see [Registry.LastContact].
func (r *Registry) Clients() []naming.Client {
	here := r.connections.Clients()
	isHere := make(map[string]bool, len(here))
	for _, c := range here {
		isHere[c.ID] = true
	}
	others := r.ephemeral.appendClients(nil, true)
	others = slices.DeleteFunc(others, func(c naming.Client) bool { return isHere[c.ID] })
	return r.persistent.appendClients(slices.Concat(here, others), false)
}

// LastContact returns the time of a client's last contact with this node. It examines every service.
func (r *Registry) LastContact(c naming.Client) (last time.Time) {
	switch {
	case c.Connection:
		return c.Updated
	case !c.Ephemeral:
		return r.started
	}
	for _, p := range r.PublishedBy(c.ID, true) {
		if heartbeat := r.clients.LastHeartbeat(p.Service, c.ID); heartbeat.After(last) {
			last = heartbeat
		}
	}
	return last
}

// PublishedBy returns the instances of one client, sorted by service. It examines every
// service.
func (r *Registry) PublishedBy(id string, ephemeral bool) []naming.Published {
	var out []naming.Published
	store := r.router.Store(ephemeral)
	for _, svc := range store.Services("") {
		for _, i := range store.Published(svc, id) {
			out = append(out, naming.Published{Service: svc, Client: id, Instance: i})
		}
	}
	return out
}

// Publishers returns every instance of a service with its client. An instance of several
// clients is listed for each of them.
func (r *Registry) Publishers(svc naming.ServiceKey) []naming.Published {
	var out []naming.Published
	for _, ephemeral := range [...]bool{true, false} {
		for _, p := range r.router.Store(ephemeral).Publications(svc) {
			for _, i := range p.Instances {
				out = append(out, naming.Published{Service: svc, Client: p.Publisher, Instance: i})
			}
		}
	}
	return out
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
