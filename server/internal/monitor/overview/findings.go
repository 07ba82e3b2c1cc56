package overview

import (
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
	"rollcall/naming"
)

// maxNamed is the number of problems of one code and severity that a report lists. One more counts the rest.
const maxNamed = 10

// maxNamedClients replaces maxNamed for the clients that have lost access, which no other command lists.
const maxNamedClients = 100

// finding is a problem without its texts. An incident can cause thousands, of which a report shows few.
type finding struct {
	group
	about    problem.Subject
	describe func() api.Problem

	kind       string              // of a condition
	nodes      []string            // that report a condition
	witnesses  []string            // the nodes whose reports show it; nil: any
	unnamed    int                 // if it is not 0, the finding only counts this many subjects
	instances  int                 // that are lost or restarting
	size       int                 // the instances that its service had; 0: it is not about a lack of them
	services   []naming.ServiceKey // that it concerns, if it has several
	mutedUntil time.Time           // zero: it is not muted
}

type group struct {
	code     api.ProblemCode
	severity api.Severity
}

// described returns the findings of problems that have their texts.
func described(problems []api.Problem) (out []finding) {
	for _, p := range problems {
		k := naming.ServiceKey{Namespace: p.Namespace, Group: p.Group, Name: p.Service}
		f := finding{
			group: group{p.Code, p.Severity}, about: problem.Subject{Name: p.Subject, Node: p.Node, Key: k},
			describe: func() api.Problem { return p },
		}
		if p.Node != "" {
			f.witnesses = []string{p.Node}
		}
		out = append(out, f)
	}
	return out
}

func ofService(code api.ProblemCode, k naming.ServiceKey, describe func() api.Problem) finding {
	return finding{group: group{code, problemapi.SeverityOf(code)}, about: problem.Service(k), describe: describe}
}

// shorten returns the first problems of each code and severity, and one problem that counts the rest.
func shorten(all []finding) (out []api.Problem) {
	named, rest := make(map[group]int), make(map[group]int)
	for _, f := range oneIncidentEach(all) {
		limit := maxNamed
		if f.group == (group{problemapi.CodeOf(problem.SubscriberRevoked), api.SeverityWarning}) {
			limit = maxNamedClients
		}
		if f.unnamed > 0 || named[f.group] == limit {
			rest[f.group] += max(f.unnamed, 1)
			continue
		}
		named[f.group]++
		p := f.describe()
		p.Severity, p.MutedUntil = f.severity, f.mutedUntil
		out = append(out, p)
	}
	for g, count := range rest {
		subject, fix := restOf(g.code)
		p := message.Problem(g.code, message.New("more", "subject", subject, "count", count), fix)
		p.Severity, p.Count = g.severity, count
		out = append(out, p)
	}
	return out
}

// restOf returns what the problems of a code are about, and where a user finds those that are not listed.
func restOf(code api.ProblemCode) (subject, fix *api.Message) {
	list := func(command string) *api.Message { return message.New("fix.list", "command", command) }
	switch code {
	case api.ProblemLinkGone:
		return message.New("more.links"), message.New("fix.start-link", "from", "")
	case problemapi.CodeOf(problem.LinkInstanceRefused):
		return message.New("more.conditions"), list("rollcall link OTHER --check")
	case api.ProblemNoInstances:
		return message.New("more.outages"), message.New("fix.list-traffic")
	case api.ProblemInstancesLost:
		return message.New("more.lost"), list("rollcall service list -A --sort failing")
	case api.ProblemInstancesRestarting:
		return message.New("more.restarting"), list("rollcall service list -A --sort failing")
	case api.ProblemLimit:
		return message.New("more.limits"), message.New("fix.list-usage")
	case api.ProblemProtected:
		return message.New("more.protected"), list("rollcall service list --state protected")
	case api.ProblemUnhealthy:
		return message.New("more.unhealthy"), list("rollcall service list --state unhealthy")
	case api.ProblemCheckStarting, api.ProblemCheckMisconfigured, api.ProblemCheckUnreachable, api.ProblemCheckDisputed:
		return message.New("more.checks", "state", code[len(checkPrefix):]), list("rollcall checks")
	case api.ProblemOldDrain:
		return message.New("more.old-drains"), list("rollcall service list --state overridden")
	case api.ProblemLocalSwitch:
		return message.New("more.local-switches"), list("rollcall switch list")
	default:
		return message.New("more.conditions"), message.New("fix.search-logs", "code", code)
	}
}
