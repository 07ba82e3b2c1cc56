package links

import (
	"errors"
	"iter"
	"maps"
	"slices"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/monitor/callers"
)

// silence is the time in which a link sends three reports.
const silence = 30 * time.Second

var errNoReport = errors.New("no report was accepted")

// Conditions returns what the links at this node have reported. It also updates the node's own conditions about the
// links that do not report.
func Conditions(log *problem.Reporter, sessions iter.Seq[callers.Session]) (out []problemapi.Condition) {
	silent := make(map[string]*problem.Kind) // by connection
	for s := range sessions {
		if s.Reporter == nil {
			continue
		}
		address := printable.Text(naming.Clip(s.IP))
		kind, since := problem.LinkUnproven, s.Since
		if reports := slices.SortedFunc(slices.Values(s.Reporter.Reports), byAge); len(reports) > 0 {
			kind, since = problem.LinkSilent, reports[0].Accepted
			out = append(out, reported(reports, address)...)
		}
		if time.Since(since) >= silence {
			silent[s.ID] = kind
			kind.Set(log, problem.Subject{Name: address, Source: s.ID}, errNoReport,
				"link", address, "from", s.CopiesFrom, "since", since.UTC().Format(time.RFC3339))
		}
	}
	for _, kind := range []*problem.Kind{problem.LinkSilent, problem.LinkUnproven} {
		kind.EndIf(log, func(about problem.Subject) bool { return silent[about.Source] != kind })
	}
	return out
}

func byAge(a, b copies.Report) int { return a.Accepted.Compare(b.Accepted) }

// reported joins the reports of a link, of which the last is the newest.
func reported(reports []copies.Report, address string) (out []problemapi.Condition) {
	for n, r := range reports {
		for _, c := range r.Conditions {
			if c.Subject.Key.Namespace == "" && n < len(reports)-1 {
				continue // every report has it
			}
			params := make(map[string]string)
			maps.Copy(params, c.Params)
			params["link"], c.Params = address, params
			out = append(out, c)
		}
	}
	return out
}
