package link

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
)

// maxLeftOut is the number of names that are printed for each kind of fault. A comparison lists all.
const maxLeftOut = 20

// reporter turns surveys into conditions, lines about progress, and the status of the link.
type reporter struct {
	cfg Config

	linked     bool   // the first pass is complete
	wasFailing bool   // the link was failing, and has not printed its recovery
	unnamed    int    // omissions beyond maxLeftOut in the last survey
	registered [2]int // as printed last
	countedAt  time.Time
}

// report handles a survey.
func (r *reporter) report(v *survey, now time.Time) {
	r.reportFailures(v, now)
	if len(v.failures) == 0 && v.Up == [2]bool{true, true} {
		r.reportProgress(v, now)
	}
	r.reportLeftOut(v.leftOut)
	r.update(problem.LinkCopyMasked, v.masked, r.cfg.say)
	r.cfg.Problems.Refresh()
	list := problemapi.Conditions(r.cfg.Problems.List())
	r.wasFailing = r.wasFailing || slices.ContainsFunc(list, failing)
	v.NotReady = r.obstacle(list, func(c problemapi.Condition) bool { return c.Severity != api.SeverityNotice })
	v.NotConnected = r.obstacle(list, func(c problemapi.Condition) bool { return c.Kind == problem.LinkSideDown.Name })
	if r.cfg.Observe != nil {
		r.cfg.Observe(v.Status)
	}
}

// failing reports whether a condition is about a side that does not answer or refuses calls.
func failing(c problemapi.Condition) bool {
	return c.Kind == problem.LinkSideDown.Name || c.Kind == problem.LinkCallsFail.Name
}

// obstacle returns the first condition that matches, or else [ErrStarting] before the end of the first pass.
func (r *reporter) obstacle(list []problemapi.Condition, match func(problemapi.Condition) bool) error {
	if n := slices.IndexFunc(list, match); n >= 0 {
		return errors.New(message.Condition(list[n]).Text)
	}
	if !r.linked {
		return ErrStarting
	}
	return nil
}

func (r *reporter) reportFailures(v *survey, now time.Time) {
	var found []fault
	for _, side := range sides() {
		o, registry := v.outages[side], r.cfg.Sides[side]
		if o == nil {
			continue
		}
		till := o.since.Add(r.cfg.Keep)
		f := fault{kind: problem.LinkSideDown, about: problem.Named(registry.subject())}
		f.args = []any{"reason", o.reason, "until", till.UTC().Format(time.RFC3339)}
		f.line = fmt.Sprintf("%s does not answer; its %s stay until %s (%v)",
			registry, copiesText(v.Copies[side.Other()]), till.Format(time.TimeOnly), o.reason)
		found = append(found, f)
		if !now.Before(till) {
			f.about.Source, f.line = "expired", registry.String()+" still does not answer; its copies are removed"
			found = append(found, f)
		}
	}
	for _, f := range v.failures {
		about := problem.Subject{Name: r.cfg.Sides[There].subject(), Source: f.kind}
		line := "error, will retry: " + f.err.Error()
		found = append(found, fault{problem.LinkCallsFail, about, line, []any{"reason", f.err}})
	}
	r.update(problem.LinkSideDown, found, r.cfg.say)
	r.update(problem.LinkCallsFail, found, r.cfg.say)
}

func (r *reporter) reportLeftOut(found []fault) {
	printLine := func(line string) { r.cfg.Print("left out: " + line) }
	unnamed := 0
	for _, kind := range []*problem.Kind{problem.LinkInstanceRefused, problem.LinkNameInvalid, problem.LinkPersistent} {
		unnamed += r.update(kind, found, printLine)
	}
	if unnamed > r.unnamed {
		printLine(Number(unnamed-r.unnamed) + " more; --check lists them")
	}
	r.unnamed = unnamed
}

// update sets the conditions of a kind that a survey has found, and ends its others. It returns the number of
// conditions beyond maxLeftOut, which are not printed.
func (r *reporter) update(kind *problem.Kind, found []fault, printLine func(string)) int {
	log, present := r.cfg.Problems.Reporter(Lines(printLine)), make(map[problem.Subject]bool)
	for _, f := range found {
		if f.kind != kind {
			continue
		}
		if len(present) == maxLeftOut {
			log = r.cfg.Problems.Reporter(slog.DiscardHandler)
		}
		present[f.about] = true
		kind.Set(log, f.about, errors.New(f.line), f.args...)
	}
	kind.EndIf(log, func(about problem.Subject) bool { return !present[about] })
	return max(len(present)-maxLeftOut, 0)
}

// reportProgress handles a survey without failures.
func (r *reporter) reportProgress(v *survey, now time.Time) {
	counts := fmt.Sprintf("registered there: %s, here: %s", Number(v.Registered[There]), Number(v.Registered[Here]))
	switch {
	case v.pending && !r.linked:
		return
	case !r.linked:
		r.cfg.Print(fmt.Sprintf("linked %s: %s copied here, %s there",
			counted(v.Services, "service"), counted(v.Copies[Here], "instance"), Number(v.Copies[There])))
		if r.cfg.Hold > 0 {
			r.cfg.Print(fmt.Sprintf("holding %s: move the clients now. Until you stop this, a stopped instance stays listed for %v: do not deploy",
				counted(v.Copies[Here], "instance"), r.cfg.Hold))
		}
	case r.wasFailing:
		r.cfg.say("linked again")
		r.wasFailing, r.countedAt = false, now // a restarted server has no instances at first
		return
	case v.Registered == r.registered, now.Sub(r.countedAt) < 5*r.cfg.Interval:
		return
	}
	r.cfg.say(counts)
	r.linked, r.wasFailing, r.registered, r.countedAt = true, false, v.Registered, now
}

// Number formats a count with separators, as in 8,200.
func Number(n int) string {
	text := strconv.Itoa(n)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

func counted(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return Number(n) + " " + noun
}

func copiesText(n int) string {
	if n <= 1 {
		return "copies"
	}
	return Number(n) + " copies"
}
