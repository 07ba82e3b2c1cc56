package dnsapi

import (
	"maps"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// reportClashes reports the pairs of services with instances that share a name.
func (s *Server) reportClashes() {
	clashes := make(map[problem.Subject]bool)
	for _, path := range s.index.sharedPaths() {
		services, _ := s.index.find(path)
		services = slices.DeleteFunc(services, func(k naming.ServiceKey) bool { return !s.registry.Populated(k) })
		for n := 1; n < len(services); n++ {
			clashes[problem.Subject{Key: services[n-1], Other: services[n]}] = true
		}
	}
	for c := range clashes {
		problem.DNSClash.Raise(s.log, c, "namespace", c.Key.Namespace, "service", c.Key.Grouped(),
			"other", c.Other.Grouped(), "command", hint.Service("instance list", c.Key))
	}
	problem.DNSClash.EndIf(s.log, func(c problem.Subject) bool { return !clashes[c] })
}

// reportUnused reports the served namespaces that have had no service since the start.
func (s *Server) reportUnused() {
	if s.registry.Ready() != nil {
		return
	}
	raised := make(map[problem.Subject]*problem.Kind)
	for _, id := range s.index.unusedNamespaces() {
		k, about, similar := problem.DNSUnused, problem.Service(naming.ServiceKey{Namespace: id}), s.similarTo(id)
		if similar != "" {
			k = problem.DNSMisspelled
		}
		params := map[string]string{"namespace": id, "similar": similar}
		cause := message.Text(&api.Message{Code: k.TextCode, Params: params})
		k.Raise(s.log, about, "cause", cause, "remedy", k.Fix, "namespace", id, "similar", similar)
		raised[about] = k
	}
	for _, k := range []*problem.Kind{problem.DNSUnused, problem.DNSMisspelled} {
		k.EndIf(s.log, func(about problem.Subject) bool { return raised[about] != k })
	}
}

// similarTo returns a namespace that differs only in letter case, and was probably meant; empty: there is none.
func (s *Server) similarTo(id string) string {
	var created []string
	for _, n := range s.registry.Namespaces() {
		created = append(created, n.ID)
	}
	others := s.registry.NamespacesWithServices()
	if !slices.Contains(created, id) {
		others = slices.Concat(others, created)
	}
	if at := slices.IndexFunc(others, func(o string) bool { return o != id && strings.EqualFold(o, id) }); at >= 0 {
		return others[at]
	}
	return ""
}

func (x *index) unusedNamespaces() []string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(x.namespaces), func(id string) bool { return x.used[id] })
}

func (x *index) sharedPaths() []string {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return slices.Collect(maps.Keys(x.shared))
}
