package overview

import (
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// weigh lowers findings to notices: those in namespaces that are marked as not production, and the muted ones.
func (r *Reporter) weigh(all []finding) {
	if len(all) == 0 {
		return
	}
	quiet := make(map[string]bool)
	for _, n := range r.from.Registry.Namespaces() {
		quiet[n.ID] = n.Quiet()
	}
	matters := func(k naming.ServiceKey) bool { return !quiet[k.Namespace] }
	for n, f := range all {
		if len(f.services) == 0 {
			f.services = []naming.ServiceKey{f.about.Key}
		}
		if !slices.ContainsFunc(f.services, matters) {
			all[n].severity = api.SeverityNotice
		}
	}
	for code, m := range r.mutes() {
		m.apply(all, code)
	}
}

// describe returns the problems of some findings as a reader gets them.
func (r *Reporter) describe(all []finding, reader Reader) []api.Problem {
	problems := r.addChanges(shorten(all), reader)
	for n := range problems {
		r.suggestMark(&problems[n])
	}
	return problems
}

// suggestMark adds to the fix of a warning in an unmarked namespace how to make that namespace quiet. It does not for
// the default namespace of a cluster without marks, which is usually the only one.
func (r *Reporter) suggestMark(p *api.Problem) {
	if p.Severity != api.SeverityWarning || p.Namespace == "" {
		return
	}
	n, notCreated := r.from.Registry.Namespace(p.Namespace)
	isMarked := func(n naming.Namespace) bool { return n.Production != nil }
	if isMarked(n) || n.ID == naming.DefaultNamespace && !slices.ContainsFunc(r.from.Registry.Namespaces(), isMarked) {
		return
	}
	verb := "set"
	if notCreated != nil {
		verb = "add"
	}
	fix := message.New("fix.mark-namespace", "fix", p.RemedyMessage.Decode(), "namespace", p.Namespace,
		"command", "rollcall namespace "+verb+" "+hint.Quote(p.Namespace)+" --production=false")
	p.Remedy, p.RemedyMessage = message.Text(fix), fix.Encode()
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
