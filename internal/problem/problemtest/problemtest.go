// Package problemtest lets a test see a problem begin and end. Every code of the catalog needs a test that causes
// its fault and calls [Await], and then repairs the fault and calls [AwaitEnd].
package problemtest

import (
	"slices"
	"testing"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
)

const (
	patience = time.Minute
	pause    = 50 * time.Millisecond
)

// Status returns what `rollcall status` shows.
type Status func() api.Overview

// Part returns a reporter for a part that runs without a node, such as in a synctest bubble, and its [StatusOf].
func Part() (*problem.Reporter, Status) {
	log := problem.NewReporter(nil)
	return log, StatusOf(log)
}

// StatusOf returns the status of a node n1 that has only the conditions of a reporter. Unlike a real node,
// it ignores [problem.Kind.Unless].
func StatusOf(log *problem.Reporter) Status {
	return func() api.Overview {
		log.Table.Refresh()
		o := api.Overview{Summary: "the conditions of one part"}
		for _, c := range problemapi.Conditions(log.Table.List()) {
			if p := message.Condition(c, "n1"); p.Severity == api.SeverityNotice {
				o.Notices = append(o.Notices, p)
			} else {
				o.Problems = append(o.Problems, p)
			}
		}
		return o
	}
}

// Find returns the problems and notices with a code.
func Find(o api.Overview, code api.ProblemCode) []api.Problem {
	return slices.DeleteFunc(slices.Concat(o.Problems, o.Notices), func(p api.Problem) bool { return p.Code != code })
}

// Await waits up to a minute for a problem or notice, and returns the first one.
func Await(t testing.TB, status Status, code api.ProblemCode) api.Problem {
	t.Helper()
	return await(t, status, code, true)[0]
}

// AwaitEnd waits up to a minute until there is no problem or notice with a code.
func AwaitEnd(t testing.TB, status Status, code api.ProblemCode) {
	t.Helper()
	await(t, status, code, false)
}

func await(t testing.TB, status Status, code api.ProblemCode, shown bool) []api.Problem {
	t.Helper()
	for began := time.Now(); ; <-time.After(pause) {
		o := status()
		found := Find(o, code)
		if answered := o.Summary != ""; answered && (len(found) > 0) == shown {
			return found
		}
		if time.Since(began) > patience {
			t.Fatalf("%s should be shown: %t; status has %q, %+v and %+v", code, shown, o.Summary, o.Problems, o.Notices)
		}
	}
}
