package dnsapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/inspect/overview"
)

// unusedAfter is how long after the start a served namespace may lack its first service.
const unusedAfter = 10 * time.Minute

// Troubles returns the present troubles.
func (s *Server) Troubles() overview.DNSTroubles {
	return overview.DNSTroubles{Clashes: s.index.clashes(), Unused: s.unused(time.Now())}
}

// unused returns a namespace with a similar one at once, and others after unusedAfter.
func (s *Server) unused(now time.Time) (out []overview.UnusedNamespace) {
	ids := s.index.unusedNamespaces()
	if len(ids) == 0 || s.registry.Ready() != nil {
		return nil
	}
	var created []string
	for _, n := range s.registry.Namespaces() {
		created = append(created, n.ID)
	}
	inUse := s.registry.NamespacesWithServices()
	for _, id := range ids {
		others := inUse
		if !slices.Contains(created, id) {
			others = slices.Concat(inUse, created)
		}
		if at := slices.IndexFunc(others, func(o string) bool { return o != id && strings.EqualFold(o, id) }); at >= 0 {
			out = append(out, overview.UnusedNamespace{Namespace: id, Similar: others[at]})
		} else if now.Sub(s.created) >= unusedAfter {
			out = append(out, overview.UnusedNamespace{Namespace: id})
		}
	}
	return out
}

// warnOfUnused logs the unused namespaces that are not in warned, and adds them.
func (s *Server) warnOfUnused(now time.Time, warned map[overview.UnusedNamespace]bool) {
	for _, u := range s.unused(now) {
		if !warned[u] {
			warned[u] = true
			p := u.Problem()
			s.log.Warn("DNS serves a namespace without services", "cause", p.Text, "remedy", p.Remedy)
		}
	}
}

func (x *index) unusedNamespaces() []string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(x.namespaces), func(id string) bool { return x.used[id] })
}

// clashes returns the sorted pairs of services whose name fails.
func (x *index) clashes() (out []overview.DNSClash) {
	x.mu.RLock()
	paths := slices.Collect(maps.Keys(x.shared))
	x.mu.RUnlock()
	for _, path := range paths {
		services, _ := x.find(path)
		services = slices.DeleteFunc(services, func(k naming.ServiceKey) bool { return !x.registry.Populated(k) })
		for n := 1; n < len(services); n++ {
			out = append(out, overview.DNSClash{Service: services[n-1], Other: services[n]})
		}
	}
	slices.SortFunc(out, func(a, b overview.DNSClash) int {
		return cmp.Or(a.Service.Compare(b.Service), a.Other.Compare(b.Other))
	})
	return slices.Compact(out)
}
