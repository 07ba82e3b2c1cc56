package instances

import (
	"cmp"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// describe returns the facts that follow from the stored service.
func describe(s *naming.Service, published, effective *naming.Registration, f naming.Fallback) api.Instance {
	i := api.Instance{
		ServiceName: api.ServiceNameOf(s.Key),
		Address:     addressOf(published),
		IP:          published.IP, Port: published.Port, Cluster: published.Cluster, ID: published.InstanceID(s.Key), Ephemeral: published.Ephemeral,
		Copy: published.IsCopy(), InstanceValues: valuesOf(effective), Published: valuesOf(published), Override: overrideOf(s.OverrideOf(published)),
		Health: api.Health{Healthy: effective.Healthy},
	}
	i.Health.Protected = f.Protected && effective.Enabled && !effective.Healthy && !effective.Starting
	switch {
	case effective.Starting:
		i.Health.Cause = api.HealthStarting
	case published.Unreachable:
		i.Health.Cause = api.HealthCheckFailed
	}
	if c := s.ClusterOf(i.Cluster); !i.Ephemeral || c.Checks(true) {
		i.Health.Check = c.Checker.Type
	}
	i.State = stateOf(effective, s.OverrideOf(published))
	i.InTraffic = traffic.ReceivesIn(effective, f)
	return i
}

func addressOf(i *naming.Registration) string {
	return selection.Address{IP: i.IP, Port: i.Port}.String()
}

func stateOf(effective *naming.Registration, o *naming.Override) string {
	switch {
	case o.Drain() != nil:
		return api.InstanceDrained
	case !effective.Enabled:
		return api.InstanceDisabled
	case effective.Starting:
		return api.InstanceStarting
	case !effective.Healthy:
		return api.InstanceUnhealthy
	}
	return api.InstanceHealthy
}

func valuesOf(i *naming.Registration) api.InstanceValues {
	v := api.InstanceValues{Weight: i.Weight, Enabled: i.Enabled, Metadata: i.Metadata.Map()}
	if v.Metadata == nil {
		v.Metadata = map[string]string{}
	}
	return v
}

func overrideOf(o *naming.Override) *api.Override {
	if o == nil {
		return nil
	}
	out := &api.Override{Weight: o.Weight, Enabled: o.Enabled, Metadata: o.Metadata, By: o.By, Time: o.At}
	if o.Until != nil {
		out.Expires = *o.Until
	}
	if d := o.Drain(); d != nil {
		out.Drain = &api.InstanceDrain{Since: d.Since, Until: d.Until, By: d.By, Reason: d.Reason}
	}
	return out
}

// timeOf converts milliseconds since 1970; 0 is the zero time.
func timeOf(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// explainEphemeral sets the cause of the health of an instance whose publisher and heartbeat are known, and
// returns its message.
func explainEphemeral(i *api.Instance, now time.Time) (text *api.Message) {
	h := &i.Health
	timeout := max((&naming.Registration{Metadata: naming.MetadataOf(i.Metadata)}).BeatTimeout(), naming.MinBeatTime)
	last := cmp.Or(i.LastHeartbeat, i.Registered)
	switch {
	case h.Cause == api.HealthCheckFailed && i.Connection != "":
		text = message.New("health.orphan-unreachable", "node", i.Node)
	case h.Cause == api.HealthCheckFailed:
		text = message.New("health.silent-unreachable", "node", i.Node)
	case i.Copy && i.Connection != "":
		h.Cause, text = api.HealthRegistered, message.New("health.copy", "health", naming.HealthWord(h.Healthy))
	case h.Healthy && i.Connection != "":
		h.Cause, text = api.HealthConnection, message.New("health.connection")
	case h.Healthy:
		h.Cause, text = api.HealthHeartbeat, message.New("health.heartbeat")
	case i.Connection != "" || now.Sub(last) < timeout:
		h.Cause, text, h.Since = api.HealthRegistered, message.New("health.registered-unhealthy"), i.Registered
	case i.LastHeartbeat.IsZero():
		h.Cause, text = api.HealthNoHeartbeat, message.New("health.no-heartbeat-known", "duration", timeout)
	default:
		h.Cause, h.Since = api.HealthNoHeartbeat, last.Add(timeout)
		text = message.New("health.no-heartbeat", "duration", now.Sub(last).Round(time.Second))
	}
	return text
}

// explainVerdict sets the cause of the health of an instance from its verdict, which may be nil. It returns its message.
func explainVerdict(i *api.Instance, v *naming.Verdict) (text *api.Message) {
	h := &i.Health
	manual := h.Check == naming.CheckNone
	switch {
	case v == nil || v.Operator != manual || v.Healthy != h.Healthy:
		h.Cause, text = api.HealthRegistered, message.New("health.no-result", "health", naming.HealthWord(h.Healthy))
		if manual {
			text = message.New("health.no-check", "health", naming.HealthWord(h.Healthy))
		}
		return text
	case manual:
		h.Cause, text = api.HealthOperator, message.New("health.operator", "health", naming.HealthWord(h.Healthy))
	case h.Healthy:
		h.Cause, text = api.HealthCheckPassed, message.New("health.check-passed", "check", h.Check)
	default:
		h.Cause, h.Nodes = api.HealthCheckFailed, strings.Fields(v.Nodes)
		text = message.New("health.check-failed", "check", h.Check, "detail", v.Reason)
	}
	h.Since = timeOf(v.SinceMs)
	return text
}

// reason lists everything that keeps an instance from being healthy and in traffic.
func reason(i *api.Instance) string {
	var parts []string
	o := cmp.Or(i.Override, new(api.Override))
	by := func(overridden bool) string {
		if !overridden {
			return " by its client"
		}
		return " by " + cmp.Or(o.By, "an operator") + until(o.Expires)
	}
	switch {
	case o.Drain != nil:
		parts = append(parts, strings.TrimSuffix("drained by "+cmp.Or(o.Drain.By, "an operator")+until(o.Drain.Until)+": "+o.Drain.Reason, ": "))
	case !i.Enabled:
		parts = append(parts, "disabled"+by(o.Enabled != nil))
	}
	if !i.Health.Healthy {
		parts = append(parts, i.Health.Text)
	}
	if i.Health.Protected {
		parts = append(parts, "protection lists it as healthy")
	}
	if i.Health.Cause == api.HealthStarting && i.InTraffic {
		parts = append(parts, "it is listed because the service has no other instance")
	}
	if i.Weight == 0 {
		parts = append(parts, "weight set to 0"+by(o.Weight != nil))
	}
	return strings.Join(parts, "; ")
}

func until(end time.Time) string {
	if end.IsZero() {
		return ""
	}
	return " until " + end.Format(time.RFC3339)
}
