package overview

import (
	"fmt"
	"slices"

	"rollcall/api"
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
					fmt.Sprintf("its DNS name fails, because %s has the same one", c.Other.Grouped()),
					"rename one of the services, or deregister its instances; "+command("instance list", c.Service)+" shows them"))
			}
		}
		for _, u := range s.Value.DNS.Unused {
			if !unused[u.Namespace] {
				unused[u.Namespace] = true
				namespaces = append(namespaces, api.Problem{
					Code: api.ProblemDNSNamespace, Severity: api.SeverityWarning, Namespace: u.Namespace, Text: u.String(), Remedy: UnusedNamespaceFix,
				})
			}
		}
	}
	return slices.Concat(
		shorten(names, len(names), "services that share a DNS name", "the log of a node with DNS names them"),
		shorten(namespaces, len(namespaces), "namespaces of --dns-namespaces without a service", UnusedNamespaceFix),
	)
}
