package recipients

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/monitor/history"
)

const (
	// together is the longest time between the ends of two connections of one process.
	together = 2 * time.Second
	// startup is the time that a starting process usually needs at most between its first read and its registration. It
	// is also long enough for all connections of a frozen process to time out, and for a stopping one to deregister.
	startup = 30 * time.Second
	// refuted is the result for a publisher that a reader has outlived.
	refuted history.Evidence = 0
	// maxNeighbors is the number of publishers at one address beyond which the address says nothing.
	maxNeighbors = 64
)

// host has the clients at one address.
type host struct {
	publishers []*client
	readers    map[history.Version][]*client
	entries    int // the versions and instances of all clients
}

func hostsOf(clients []*client) map[string]*host {
	hosts := make(map[string]*host)
	for _, c := range clients {
		if hosts[c.Address] == nil {
			hosts[c.Address] = &host{readers: make(map[history.Version][]*client)}
		}
		h := hosts[c.Address]
		h.entries += len(c.Got) + len(c.Instances)
		if len(c.Instances) > 0 {
			c.index()
			h.publishers = append(h.publishers, c)
		}
		for _, v := range c.Got {
			h.readers[v] = append(h.readers[v], c)
		}
	}
	return hosts
}

// index sorts the instances of a publisher by their keys, drops repetitions, and collects their services.
func (c *client) index() {
	slices.SortFunc(c.Instances, func(a, b Instance) int {
		return cmp.Or(a.Key.Compare(b.Key), a.Service.Compare(b.Service))
	})
	c.Instances, c.services = slices.Compact(c.Instances), make(map[naming.ServiceKey]bool)
	for _, i := range c.Instances {
		c.services[i.Service] = true
	}
}

// countReaders returns the number of clients that have read a version, and have not ended. Each attempt of an
// application that crashes at its start would be a further one.
func (h *host) countReaders(v history.Version) int {
	return len(slices.DeleteFunc(slices.Clone(h.readers[v]), func(c *client) bool { return c.Closed > 0 }))
}

// match returns the publishers that got a version of some age; 0: it is older than all clients. Unless the survey is
// complete, an address may have publishers that are not known.
func (h *host) match(v history.Version, age time.Duration, complete bool) map[*client]history.Evidence {
	got := make(map[*client]history.Evidence)
	var open, closed []*client
	for _, r := range h.readers[v] {
		switch {
		case len(r.Instances) > 0:
			got[r] = history.ByConnection
		case r.Closed > 0:
			closed = append(closed, r)
		default:
			open = append(open, r)
		}
	}
	if len(h.publishers) > maxNeighbors {
		return got
	}
	ended := make(map[*client]bool) // with a reader
	for _, r := range closed {
		if p := matchEnd(r, h.candidates(r, age), ended, got); p != nil {
			ended[p] = true
		}
	}
	for _, r := range open {
		candidates := slices.DeleteFunc(h.candidates(r, age), func(p *client) bool { return ended[p] })
		late := !r.HTTP && r.Opened < age // it has connected after the publication
		if late {
			candidates = slices.DeleteFunc(candidates, func(p *client) bool { return p.Opened > age })
		}
		certain := complete && sameServices(candidates) && outnumber(open, r, candidates)
		for _, p := range candidates {
			how := history.ByAddress
			mayBeAnotherProcess := r.Opened < startup || p.Opened > r.Opened+together
			switch {
			case outlived(r, p, candidates):
				how = refuted
			case !certain, late && mayBeAnotherProcess:
				how = history.Unsure
			}
			got[p] = max(got[p], how)
		}
	}
	return got
}

// outlived reports whether a reader is still connected well after the instance of a publisher has vanished, on that
// connection or an earlier one. Such a reader belongs to another process.
func outlived(r, p *client, publishers []*client) bool {
	return !r.HTTP && slices.ContainsFunc(publishers, func(o *client) bool {
		return o.Vanished && o.Closed >= startup && o.Closed < r.Opened && slices.Contains(o.Instances, p.Instances[0])
	})
}

// candidates returns the publishers that can be the process of a reader. A reader that has ended is matched by its
// end alone: the age of a version is measured at another moment, so an immediate crash can seem to precede it.
func (h *host) candidates(r *client, age time.Duration) (out []*client) {
	for _, p := range h.publishers {
		switch {
		case namesDiffer(r, p), r.Closed == 0 && p.Closed > age:
		case r.HTTP && !naming.SameHost(p.Instances[0].Key.IP, r.Address): // the address may be that of a gateway
		default:
			out = append(out, p)
		}
	}
	return out
}

// matchEnd returns the publisher that has ended with a reader, and is not taken yet; nil if that is not certain.
func matchEnd(r *client, candidates []*client, taken map[*client]bool, got map[*client]history.Evidence) *client {
	distance := func(p *client) time.Duration { return (p.Closed - r.Closed).Abs() }
	near := slices.DeleteFunc(candidates, func(p *client) bool { return p.Closed == 0 || distance(p) > together })
	if !sameServices(near) {
		for _, p := range near {
			got[p] = max(got[p], history.Unsure)
		}
		return nil
	}
	near = slices.DeleteFunc(near, func(p *client) bool { return taken[p] })
	if len(near) == 0 {
		return nil
	}
	p := slices.MinFunc(near, func(a, b *client) int { return cmp.Compare(distance(a), distance(b)) })
	got[p] = max(got[p], history.ByEnd)
	return p
}

// outnumber reports whether the application of r has at least as many readers as there are publishers. Connections that
// have registered the same instance one after the other count once.
func outnumber(readers []*client, r *client, publishers []*client) bool {
	needed := make(map[naming.InstanceKey]bool)
	for _, p := range publishers {
		needed[p.Instances[0].Key] = true
	}
	count := 0
	for _, o := range readers {
		if !namesDiffer(o, r) {
			count++
		}
		if count >= len(needed) {
			return true
		}
	}
	return false
}

// namesDiffer reports whether two clients have reported different applications.
func namesDiffer(a, b *client) bool {
	named := func(c *client) bool { return c.App != "" && c.App != "-" && !strings.EqualFold(c.App, "unknown") }
	return named(a) && named(b) && a.App != b.App
}

func sameServices(publishers []*client) bool {
	for n := 1; n < len(publishers); n++ {
		if !maps.Equal(publishers[n-1].services, publishers[n].services) {
			return false
		}
	}
	return true
}
