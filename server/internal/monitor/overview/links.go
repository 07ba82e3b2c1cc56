package overview

import (
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/monitor/links"
)

// maxExamples is the number of services that the problem of a link names.
const maxExamples = 3

// linkProblems returns one problem for each registry whose links have gone.
func linkProblems(gone []links.Gone) (out []finding) {
	for _, g := range gone {
		var names []string
		for _, k := range g.Services[:min(len(g.Services), maxExamples)] {
			names = append(names, strings.TrimPrefix(k.Grouped(), naming.DefaultGroup+"@@"))
		}
		p := message.Problem(api.ProblemLinkGone,
			message.New("link.gone", "from", g.From, "since", g.Since, "instances", g.Instances, "count", len(g.Services),
				"services", names, "more", message.NonZero(len(g.Services)-len(names))),
			message.New("fix.start-link", "from", g.From))
		p.Since, p.Count, p.Subject = g.Since, g.Instances, g.From
		f := described([]api.Problem{p})[0]
		f.services = g.Services
		out = append(out, f)
	}
	return out
}
