package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

func health(f *facts) outcome {
	i := f.instance
	text := i.Health.Text
	if !i.LastHeartbeat.IsZero() {
		text += ", last heartbeat at " + f.clock(i.LastHeartbeat)
	}
	if c := f.check; c != nil && c.Failed > 0 {
		text += fmt.Sprintf("; %d failed in a row, next probe in %s", c.Failed, (time.Duration(c.NextMs) * time.Millisecond).Round(time.Second))
	}
	reason, doubt := healthDoubt(f)
	if doubt != "" {
		text += "; " + doubt
	}
	switch {
	case i.Health.Healthy && doubt != "":
		return note(reason, text)
	case i.Health.Healthy:
		return ok("%s", text)
	}
	o := stop(f.unhealthy(), "is listed as unhealthy"+f.forClient(), text)
	if f.protection.active && i.Enabled { // the next step has the answer
		o.result = api.ResultNote
	}
	return o
}

// unhealthy returns the circumstances of an unhealthy instance.
func (f *facts) unhealthy() api.Finding {
	i := f.instance
	why := api.Finding{Reason: string(api.EventUnhealthy), Time: i.Health.Since, Node: cmp.Or(strings.Join(i.Health.Nodes, ", "), i.Node)}
	event := latest(f.events, api.EventUnhealthy)
	switch i.Health.Cause {
	case api.HealthNoHeartbeat:
		why.Cause, why.Actor = consistency.CauseHeartbeatExpired.String(), i.Node
	case api.HealthCheckFailed:
		why.Cause, why.Actor = consistency.CauseCheckFailed.String(), cmp.Or(event.Actor, why.Node)
	case api.HealthOperator:
		why.Cause = consistency.CauseOperator.String()
	default:
		why.Cause, why.Actor = consistency.CauseRegistered.String(), i.Connection
		event = latest(f.events, api.EventUnhealthy, api.EventRegistered)
	}
	return findingOf(event, why)
}

// healthDoubt returns why the health of an instance does not follow its heartbeats or probes, or "".
func healthDoubt(f *facts) (reason, text string) {
	i := f.instance
	switch {
	case !f.switches.HealthCheckEnabled && i.Connection == "":
		return api.ReasonChecksOff, "the switch healthCheckEnabled is off, so its health does not change"
	case i.Health.Check == naming.CheckNone:
		return api.ReasonChecksOff, "only an operator changes its health"
	case f.check == nil:
		return "", ""
	}
	result := strings.TrimSuffix(f.check.Node+": "+f.check.Reason, ": ")
	switch f.check.State {
	case api.CheckDisputed:
		return string(api.EventCheckDisputed), "the nodes get different results: " + f.check.Reason
	case api.CheckUnreachable:
		return string(api.EventCheckUnreachable), "no probe has ever reached it, " + result
	case api.CheckMisconfigured:
		return string(api.EventCheckMisconfigured), "its check cannot run with these settings, " + result
	case api.CheckFlapping:
		return string(api.EventCheckFlapping), "its health changes often, so it has to pass more probes"
	case api.CheckFrozen:
		return api.ReasonCheckFrozen, f.check.Node + " cannot confirm a failure and may be partitioned, so the health stays the same"
	}
	return "", ""
}

func protected(f *facts) outcome {
	p, i := f.protection, f.instance
	text := fmt.Sprintf("%d of %d healthy, no threshold", p.healthy, p.total)
	if p.threshold != nil {
		text = fmt.Sprintf("%d of %d healthy, threshold %g", p.healthy, p.total, *p.threshold)
	}
	switch {
	case !p.active:
		return ok("%s", text)
	case i.Health.Healthy || !i.Enabled:
		return note(string(api.EventProtected), "protection lists the unhealthy instances as healthy, "+text)
	}
	// The actor of protection is the author of the threshold.
	began, own := latest(p.events, api.EventProtected), f.unhealthy()
	why := api.Finding{
		Reason: string(api.EventProtected), Cause: own.Cause, Time: own.Time, Node: cmp.Or(began.Node, own.Node),
		Actor: cmp.Or(latest(p.events, api.EventServiceChanged, api.EventServiceCreated).Actor, began.Actor, own.Actor),
	}
	if began.Time.After(why.Time) {
		why.Time = began.Time
	}
	return stop(why, "is listed as healthy"+f.forClient()+" although it is not", i.Health.Text+", but protection is active with "+text)
}
