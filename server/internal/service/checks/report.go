package checks

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

// events has the state of a target and a text for the log, by event.
//
//nolint:gochecknoglobals // constants
var events = [...]struct{ state, why string }{
	disputed:      {api.CheckDisputed, "another node reaches an instance that this node does not reach; it stays healthy"},
	unreachable:   {api.CheckUnreachable, "an instance was never reached; it is shown as registered"},
	misconfigured: {api.CheckMisconfigured, "an instance cannot be checked with these settings"},
	flapping:      {api.CheckFlapping, "an instance changes its health often; it has to pass more probes"},
	frozen:        {api.CheckFrozen, "this node cannot confirm a failure and may be partitioned; the health stays the same"},
	stuck:         {api.CheckStarting, "a new process has not passed its check; it gets no traffic"},
}

func (t *target) state() string {
	switch {
	case t.event != noEvent:
		return events[t.event].state
	case t.starting:
		return api.CheckStarting
	case t.judge.shown == healthy:
		return api.CheckUp
	case t.judge.shown == unhealthy:
		return api.CheckDown
	}
	return api.CheckWaiting
}

// explain returns the reason of the last result, with both sides of a dispute.
func (t *target) explain(node string) string {
	if t.judge.helper == "" {
		return t.reason.Value()
	}
	return t.judge.helper + " reaches it; " + node + ": " + t.reason.Value()
}

// States returns what this node probes, sorted. An empty name selects all services of a namespace, an
// empty key all.
func (c *Checker) States(svc naming.ServiceKey) []api.CheckState {
	return c.StatesWhere(svc, nil)
}

// StatesWhere is [Checker.States] for the instances that fit; nil: all. fits must not call the checker.
func (c *Checker) StatesWhere(svc naming.ServiceKey, fits func(naming.InstanceKey) bool) []api.CheckState {
	out := c.states(svc, fits)
	for n, s := range out {
		key := consistency.VerdictKey(naming.ServiceKey{Namespace: s.Namespace, Group: s.Group, Name: s.Service},
			naming.InstanceKey{Cluster: s.Cluster, IP: s.IP, Port: s.Port})
		if v := consistency.ReadVerdict(c.store.Record(key).Value); !v.Operator {
			out[n].SinceMs = v.SinceMs
		}
	}
	slices.SortFunc(out, Compare)
	return out
}

// states returns the states without the times of their verdicts, unsorted.
func (c *Checker) states(svc naming.ServiceKey, fits func(naming.InstanceKey) bool) []api.CheckState {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out []api.CheckState
	now := present()
	isAsked := func(k naming.ServiceKey) bool {
		if svc.Name != "" {
			return k == svc
		}
		return svc.Namespace == "" || k.Namespace == svc.Namespace
	}
	add := func(i Instance, t *target) {
		if fits == nil || fits(i.InstanceKey) {
			out = append(out, c.stateLocked(i, t, now))
		}
	}
	for k, instances := range c.services {
		if !isAsked(k) {
			continue
		}
		for _, x := range instances {
			add(Instance{k, x.instance.Key()}, x.target)
		}
	}
	for i, t := range c.starting {
		if isAsked(i.Service) {
			add(i, t)
		}
	}
	return out
}

func (c *Checker) stateLocked(i Instance, t *target, now instant) api.CheckState {
	s := api.CheckState{
		Namespace: i.Service.Namespace, Group: i.Service.Group, Service: i.Service.Name,
		Cluster: i.Cluster, IP: i.IP, Port: i.Port,
		Type: t.settings.Value().Type, State: t.state(), Node: c.cfg.Node,
		Passed: int(t.judge.passed), Failed: int(t.judge.failed + t.judge.bad),
		NextMs: max(0, c.schedule.next(t).sub(now).Milliseconds()),
	}
	if t.at != 0 {
		s.Result = t.class.String()
		s.Reason = t.explain(c.cfg.Node)
		s.TookMs = int64(t.tookMs)
		s.AgoMs = now.sub(t.at).Milliseconds()
	}
	return s
}

// Compare orders states by their services and addresses.
func Compare(a, b api.CheckState) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Service, b.Service), cmp.Compare(a.Group, b.Group),
		cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.IP, b.IP), cmp.Compare(a.Port, b.Port))
}
