package overview

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/inspect/outage"
)

// Dismiss ends the problem of a service without instances; see [outage.Tracker.Dismiss].
func (r *Reporter) Dismiss(ctx context.Context, k naming.ServiceKey) error {
	return r.outages.Dismiss(ctx, k)
}

// outageProblems returns the services whose callers have no instance in traffic.
func outageProblems(shares []fanout.Answer[share], visible func(naming.ServiceKey) bool) (out []api.Problem) {
	var reports []outage.Report
	for _, s := range shares {
		reports = append(reports, s.Value.Outages...)
	}
	outages := slices.DeleteFunc(outage.Merge(reports), func(o outage.Outage) bool { return visible != nil && !visible(o.Service) })
	for _, o := range outages[:min(len(outages), maxNamed)] {
		callers := fmt.Sprintf("%d callers have", o.Callers)
		switch o.Callers {
		case 0:
			callers = "callers that may still reconnect have"
		case 1:
			callers = "1 caller has"
		}
		p := about(api.ProblemNoInstances, o.Service, o.Callers,
			fmt.Sprintf("%s had no instance in traffic since %s; %s", callers, o.Since.Format(time.RFC3339), o.Cause),
			"bring an instance back; "+command("events", o.Service)+" shows what happened. If the service is retired, run "+
				command("service dismiss", o.Service))
		p.Since = o.Since
		out = append(out, p)
	}
	return shorten(out, len(outages), "services without an instance in traffic",
		"`rollcall service list -A -o wide --sort subscribers` shows the instances in traffic")
}

// untracked returns the nodes that have subscribers, and are too old to report their outages.
func untracked(shares []fanout.Answer[share]) (nodes []string) {
	for _, s := range shares {
		if !s.Value.TracksOutages && s.Value.Subscriptions > 0 {
			nodes = append(nodes, s.Node)
		}
	}
	return nodes
}
