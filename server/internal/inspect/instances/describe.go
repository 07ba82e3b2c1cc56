package instances

import (
	"cmp"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/selection"
	"rollcall/naming"
)

// describe returns the facts that follow from the stored service.
func describe(s *naming.Service, published, effective *naming.Instance, protected bool) api.Instance {
	i := api.Instance{
		ServiceName: api.ServiceNameOf(s.Key),
		Address:     selection.Address{IP: published.IP, Port: published.Port}.String(),
		IP:          published.IP, Port: published.Port, Cluster: published.Cluster, ID: published.InstanceID(s.Key), Ephemeral: published.Ephemeral,
		InstanceValues: valuesOf(effective), Published: valuesOf(published), Override: overrideOf(s.Overrides[published.Key()]),
		Health: api.Health{Healthy: effective.Healthy, Protected: protected && effective.Enabled && !effective.Healthy},
	}
	if !i.Ephemeral {
		i.Health.Check = s.ClusterOf(i.Cluster).Checker.Type
	}
	switch {
	case i.Override != nil && i.Override.Drain != nil:
		i.State = api.InstanceDrained
	case !i.Enabled:
		i.State = api.InstanceDisabled
	case !i.Health.Healthy:
		i.State = api.InstanceUnhealthy
	default:
		i.State = api.InstanceHealthy
	}
	i.InTraffic = i.Enabled && i.Weight > 0 && (i.Health.Healthy || i.Health.Protected)
	return i
}

func valuesOf(i *naming.Instance) api.InstanceValues {
	v := api.InstanceValues{Weight: i.Weight, Enabled: i.Enabled, Metadata: i.Metadata}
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

// explainEphemeral sets the cause of the health of an instance whose publisher and heartbeat are known.
func explainEphemeral(i *api.Instance, now time.Time) {
	h := &i.Health
	timeout := max((&naming.Instance{Metadata: i.Metadata}).BeatTimeout(), naming.MinBeatTime)
	last := cmp.Or(i.LastHeartbeat, i.Registered)
	switch {
	case h.Healthy && i.Connection != "":
		h.Cause, h.Text = api.HealthConnection, "registered over a gRPC connection"
	case h.Healthy:
		h.Cause, h.Text = api.HealthHeartbeat, "its heartbeats have not timed out"
	case i.Connection != "" || now.Sub(last) < timeout:
		h.Cause, h.Text, h.Since = api.HealthRegistered, "registered as unhealthy", i.Registered
	case i.LastHeartbeat.IsZero():
		h.Cause, h.Text = api.HealthNoHeartbeat, "no heartbeat for at least "+timeout.String()
	default:
		h.Cause, h.Text, h.Since = api.HealthNoHeartbeat, "no heartbeat for "+now.Sub(last).Round(time.Second).String(), last.Add(timeout)
	}
}

// explainPersistent sets the cause of the health of an instance from the record of its verdict.
func explainPersistent(i *api.Instance, record consistency.Record) {
	h, v := &i.Health, consistency.ReadVerdict(record.Value)
	manual := h.Check == naming.CheckNone
	switch {
	case record.Version == 0 || v.Operator != manual || v.Healthy != h.Healthy:
		h.Cause, h.Text = api.HealthRegistered, "registered as "+naming.HealthWord(h.Healthy)+", no check has a result yet"
		if manual {
			h.Text = "registered as " + naming.HealthWord(h.Healthy) + ", checks are off"
		}
		return
	case manual:
		h.Cause, h.Text = api.HealthOperator, "set "+naming.HealthWord(h.Healthy)+" by an operator"
	case h.Healthy:
		h.Cause, h.Text = api.HealthCheckPassed, h.Check+" check passed"
	default:
		h.Cause, h.Text, h.Nodes = api.HealthCheckFailed, h.Check+" check failed: "+v.Reason, strings.Fields(v.Nodes)
	}
	h.Since = timeOf(v.SinceMs)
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
