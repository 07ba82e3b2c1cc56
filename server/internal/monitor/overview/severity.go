package overview

import (
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/problemapi"
	"rollcall/naming"
)

// weigh lowers findings to notices: those outside production, if any namespace is marked as production, and the muted ones.
func (r *Reporter) weigh(all []finding) {
	if len(all) == 0 {
		return
	}
	production := make(map[string]bool)
	for _, n := range r.from.Registry.Namespaces() {
		if n.Production {
			production[n.ID] = true
		}
	}
	matters := func(k naming.ServiceKey) bool { return k.Namespace == "" || production[k.Namespace] }
	for n, f := range all {
		if f.services == nil {
			f.services = []naming.ServiceKey{f.about.Key}
		}
		if len(production) > 0 && !slices.ContainsFunc(f.services, matters) {
			all[n].severity = api.SeverityNotice
		}
	}
	for code, m := range r.mutes() {
		m.apply(all, code)
	}
}

// compare orders the problems of a service, the worst first.
func (g group) compare(o group) int {
	switch isNotice := g.severity == api.SeverityNotice; {
	case isNotice == (o.severity == api.SeverityNotice):
		return problemapi.Rank(g.code) - problemapi.Rank(o.code)
	case isNotice:
		return 1
	}
	return -1
}

// oneIncidentEach leaves out all but the worst incident of each service.
func oneIncidentEach(all []finding) []finding {
	worst := make(map[naming.ServiceKey]group)
	for _, f := range all {
		if !problemapi.IsIncident(f.code) {
			continue
		}
		if g, found := worst[f.about.Key]; !found || f.compare(g) < 0 {
			worst[f.about.Key] = f.group
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(f finding) bool { return problemapi.IsIncident(f.code) && f.group != worst[f.about.Key] })
}
