package dnsapi

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/naming"
)

// unusedAfter is how long after the start a served namespace may lack its first service.
const unusedAfter = 10 * time.Minute

// UnusedRemedy is the remedy for an [Unused] namespace.
const UnusedRemedy = "correct or remove the id in --dns-namespaces, or register a service there; `rollcall namespace list` shows the ids"

// Troubles are the reasons why names fail that are probably meant to work.
type Troubles struct {
	Clashes []Clash
	Unused  []Unused
}

// Clash is a pair of services with instances that share a name.
type Clash struct{ Service, Other naming.ServiceKey }

// Unused is a served namespace that has had no service since the start.
type Unused struct {
	Namespace string
	Similar   string // a namespace that differs only in letter case; empty: none
}

func (u Unused) String() string {
	text := fmt.Sprintf("--dns-namespaces has %s, which has had no service", u.Namespace)
	if u.Similar == "" {
		return text + " since the start"
	}
	return fmt.Sprintf("%s; %s differs only in letter case", text, u.Similar)
}

// Troubles returns the present troubles.
func (s *Server) Troubles() Troubles { return Troubles{s.index.clashes(), s.unused(time.Now())} }

// unused returns a namespace with a similar one at once, and others after unusedAfter.
func (s *Server) unused(now time.Time) (out []Unused) {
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
			out = append(out, Unused{id, others[at]})
		} else if now.Sub(s.created) >= unusedAfter {
			out = append(out, Unused{Namespace: id})
		}
	}
	return out
}

// warnOfUnused logs the unused namespaces that are not in warned, and adds them.
func (s *Server) warnOfUnused(now time.Time, warned map[Unused]bool) {
	for _, u := range s.unused(now) {
		if !warned[u] {
			warned[u] = true
			s.log.Warn("DNS serves a namespace without services", "cause", u.String(), "remedy", UnusedRemedy)
		}
	}
}

func (x *index) unusedNamespaces() []string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(x.namespaces), func(id string) bool { return x.used[id] })
}

// clashes returns the sorted pairs of services whose name fails.
func (x *index) clashes() (out []Clash) {
	x.mu.RLock()
	paths := slices.Collect(maps.Keys(x.shared))
	x.mu.RUnlock()
	for _, path := range paths {
		services, _ := x.find(path)
		services = slices.DeleteFunc(services, func(k naming.ServiceKey) bool { return !x.registry.Populated(k) })
		for n := 1; n < len(services); n++ {
			out = append(out, Clash{services[n-1], services[n]})
		}
	}
	slices.SortFunc(out, func(a, b Clash) int { return cmp.Or(a.Service.Compare(b.Service), a.Other.Compare(b.Other)) })
	return slices.Compact(out)
}
