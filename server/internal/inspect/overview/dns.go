package overview

import (
	"slices"

	"rollcall/api"
	"rollcall/internal/message"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

// dnsProblems returns the DNS troubles of all nodes, each once.
func dnsProblems(shares []fanout.Answer[share], visible func(naming.ServiceKey) bool) []api.Problem {
	var names, namespaces []api.Problem
	clashes, unused := make(map[DNSClash]bool), make(map[string]bool)
	for _, s := range shares {
		for _, c := range s.Value.DNS.Clashes {
			if !clashes[c] && (visible == nil || visible(c.Service) && visible(c.Other)) {
				clashes[c] = true
				names = append(names, about(api.ProblemDNSName, c.Service, 0,
					message.New("service.dns-name", "other", c.Other.Grouped()),
					message.New("fix.rename-service", "command", command("instance list", c.Service))))
			}
		}
		for _, u := range s.Value.DNS.Unused {
			if !unused[u.Namespace] {
				unused[u.Namespace] = true
				namespaces = append(namespaces, u.Problem())
			}
		}
	}
	return slices.Concat(
		shorten(names, len(names), message.New("more.dns-names"), message.New("fix.read-dns-log")),
		shorten(namespaces, len(namespaces), message.New("more.dns-namespaces"), message.New("fix.correct-dns")),
	)
}
