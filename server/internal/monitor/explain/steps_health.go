package explain

import (
	"cmp"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/naming"
)

func health(f *facts) outcome {
	i := f.instance
	var probes *api.Message
	if c := f.check; c != nil && c.Failed > 0 {
		probes = message.New("health.probes", "failed", c.Failed, "next", (time.Duration(c.NextMs) * time.Millisecond).Round(time.Second))
	}
	reason, doubt := healthDoubt(f)
	text := message.New("health.details", "health", f.health, "lastHeartbeat", i.LastHeartbeat, "probes", probes, "doubt", doubt)
	switch {
	case i.Health.Healthy && doubt != nil:
		return note(reason, text)
	case i.Health.Healthy:
		return ok(text)
	case i.Health.Cause == api.HealthStarting:
		why := api.Finding{Reason: api.ReasonStarting, Time: i.Registered, Node: i.Node}
		return stop(why, message.New("state.starting"), text)
	}
	o := stop(f.unhealthy(), message.New("state.unhealthy", "client", f.client), text)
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

// healthDoubt returns why the health of an instance does not follow its heartbeats or probes, or nil.
func healthDoubt(f *facts) (reason string, text *api.Message) {
	i, c := f.instance, f.check
	switch {
	case !f.switches.HealthCheckEnabled && (i.Connection == "" || i.Health.Check != ""):
		return api.ReasonChecksOff, message.New("health.switch-off")
	case i.Health.Check == naming.CheckNone:
		return api.ReasonChecksOff, message.New("health.manual")
	case c == nil:
		return "", nil
	}
	switch c.State {
	case api.CheckDisputed:
		return string(api.EventCheckDisputed), message.New("health.disputed", "detail", c.Reason)
	case api.CheckUnreachable:
		return string(api.EventCheckUnreachable), message.New("health.unreachable", "node", c.Node, "detail", c.Reason)
	case api.CheckMisconfigured:
		return string(api.EventCheckMisconfigured), message.New("health.misconfigured", "node", c.Node, "detail", c.Reason)
	case api.CheckFlapping:
		return string(api.EventCheckFlapping), message.New("health.flapping")
	case api.CheckFrozen:
		return api.ReasonCheckFrozen, message.New("health.frozen", "node", c.Node)
	}
	return "", nil
}

func protected(f *facts) outcome {
	p, i := f.protection, f.instance
	share := message.New("protection.no-threshold", "healthy", p.healthy, "total", p.total)
	if p.threshold != nil {
		share = message.New("protection.threshold", "healthy", p.healthy, "total", p.total, "threshold", *p.threshold)
	}
	switch {
	case !p.active:
		return ok(share)
	case i.Health.Healthy || !i.Enabled || i.Health.Cause == api.HealthStarting:
		return note(string(api.EventProtected), message.New("protection.of-others", "share", share))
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
	return stop(why, message.New("state.protected", "client", f.client), message.New("protection.active", "health", f.health, "share", share))
}
