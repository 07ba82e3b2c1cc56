package overview

import (
	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// legacyDNS is the form in which nodes up to release 0.4.0 send and read the conditions of DNS.
type legacyDNS struct {
	Clashes []legacyClash
	Unused  []legacyUnused
}

type (
	legacyClash  struct{ Service, Other naming.ServiceKey }
	legacyUnused struct{ Namespace, Similar string }
)

func legacyDNSOf(conditions []problemapi.Condition) (d legacyDNS) {
	for _, c := range conditions {
		switch {
		case c.More > 0:
		case c.Code == api.ProblemDNSName:
			d.Clashes = append(d.Clashes, legacyClash{c.Subject.Key, c.Subject.Other})
		case c.Code == api.ProblemDNSNamespace:
			d.Unused = append(d.Unused, legacyUnused{c.Subject.Key.Namespace, c.Params["similar"]})
		}
	}
	return d
}

func (d legacyDNS) conditions() (out []problemapi.Condition) {
	add := func(k *problem.Kind, about problem.Subject, params map[string]string) {
		out = append(out, problemapi.Condition{
			Kind: k.Name, Code: problemapi.CodeOf(k), Severity: problemapi.KindSeverity(k), Subject: about, Params: params, Count: 1,
		})
	}
	for _, c := range d.Clashes {
		add(problem.DNSClash, problem.Subject{Key: c.Service, Other: c.Other},
			map[string]string{"other": c.Other.Grouped(), "command": hint.Service("instance list", c.Service)})
	}
	for _, u := range d.Unused {
		k := problem.DNSUnused
		if u.Similar != "" {
			k = problem.DNSMisspelled
		}
		add(k, problem.Service(naming.ServiceKey{Namespace: u.Namespace}),
			map[string]string{"namespace": u.Namespace, "similar": u.Similar})
	}
	return out
}
