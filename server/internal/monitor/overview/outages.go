package overview

import (
	"context"
	"errors"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/history"
)

// Outages returns the services whose callers have lost all instances; see [history.Tracker.Stored].
func (r *Reporter) Outages() map[naming.ServiceKey]bool { return r.from.History.Stored() }

// Dismiss ends the problems of a service that lacks instances.
func (r *Reporter) Dismiss(ctx context.Context, k naming.ServiceKey) error {
	lackedCopies, failing := r.from.Links.Dismiss(ctx, k), r.from.History.Dismiss(ctx, k)
	err := r.from.History.DismissOutage(ctx, k)
	onlyOthers := errors.Is(err, history.ErrNoOutage) && (lackedCopies || failing)
	if err != nil && !onlyOthers {
		return err
	}
	if onlyOthers { // only the dismissal of an outage is a write with an entry of its own
		consistency.Audit(ctx, history.DismissalNote(k))
	}
	r.gather(ctx, unrestricted(), gatherInterval) // so that the pages of this node no longer show the problem
	return nil
}

// outageProblems returns the services whose callers have no instance in traffic.
func outageProblems(shares []fanout.Answer[share], visible naming.Visibility) (out []finding) {
	var reports []history.Report
	witnesses := make(map[naming.ServiceKey][]string)
	for _, s := range shares {
		reports = append(reports, s.Value.Outages...)
		for _, r := range s.Value.Outages {
			witnesses[r.Downtime.Service] = append(witnesses[r.Downtime.Service], s.Node)
		}
	}
	outages := slices.DeleteFunc(history.Merge(reports), func(o history.Outage) bool { return !visible.Shows(o.Service) })
	for _, o := range outages {
		f := ofService(api.ProblemNoInstances, o.Service, func() api.Problem { return outageProblem(o) })
		f.witnesses = witnesses[o.Service]
		out = append(out, f)
	}
	return out
}

func outageProblem(o history.Outage) api.Problem {
	text := message.New("service.outage", "count", o.Callers, "since", o.Since, "cause", o.Cause)
	switch o.Callers {
	case 0:
		text = message.New("service.outage-no-caller", "since", o.Since, "cause", o.Cause)
	case 1:
		text = message.New("service.outage-one-caller", "since", o.Since, "cause", o.Cause)
	}
	fix := message.New("fix.end-outage",
		"mute", hint.Service("status mute no-instances", o.Service, "--for", "8760h"),
		"events", hint.Service("events", o.Service), "dismiss", hint.Service("service dismiss", o.Service))
	if o.Failing {
		fix = message.New("fix.review-check", "command", hint.Service("explain", o.Service))
	}
	if len(o.Drained) > 0 {
		var addresses []string
		for _, address := range o.Drained {
			addresses = append(addresses, hint.Quote(address))
		}
		fix = message.New("fix.undrain", "command", hint.Service("instance undrain", o.Service, addresses...))
	}
	p := about(api.ProblemNoInstances, o.Service, o.Callers, text, fix)
	p.Since = o.Since
	return p
}
