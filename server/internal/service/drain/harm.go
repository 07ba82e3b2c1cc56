package drain

import (
	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// harm is what a drain makes worse for a group of callers.
type harm uint8

const (
	harmless  harm = iota
	emptied        // they had a working instance, and have none
	protected      // the service reaches its protection threshold, so they get failing instances again
)

// tally counts enabled instances.
type tally struct {
	all, healthy int // as the protection threshold counts them
	working      int // healthy ones with a weight
	failing      int // unhealthy ones with a weight
}

func (t *tally) add(i *naming.Registration) {
	if i.Starting {
		return
	}
	t.all++
	if i.Healthy {
		t.healthy++
	}
	switch {
	case traffic.Receives(i):
		t.working++
	case traffic.Allowed(i):
		t.failing++
	}
}

// trafficSplit divides the enabled instances of a service by whether a drain takes them out.
type trafficSplit struct {
	service          naming.Service
	leaving, staying []*naming.Registration
}

// split returns what a drain of some targets does to their service. With undone, it takes the targets that are drained
// already for enabled, and so compares the present with the time before their drain.
func (d *Drainer) split(svc naming.ServiceKey, ts targets, undone bool) *trafficSplit {
	s := new(trafficSplit)
	s.service, _ = d.registry.Service(svc)
	for _, i := range s.service.Effective() {
		isTarget := ts.match(i)
		if undone && isTarget && !i.Enabled && d.onlyDrained(&s.service, i) {
			i = i.With(func(c *naming.Registration) { c.Enabled = true })
		}
		switch {
		case !i.Enabled:
		case isTarget:
			s.leaving = append(s.leaving, i)
		default:
			s.staying = append(s.staying, i)
		}
	}
	return s
}

// onlyDrained reports whether nothing but a drain disables an instance.
func (d *Drainer) onlyDrained(s *naming.Service, i *naming.Registration) bool {
	return s.OverrideOf(i).Drain() != nil && !d.registry.DisabledWithoutDrain(s.Key, i.Key())
}

// count returns the instances of a group of callers before and after the drain.
func (s *trafficSplit) count(includes func(*naming.Registration) bool) (before, after tally) {
	for _, i := range s.staying {
		if includes(i) {
			after.add(i)
		}
	}
	before = after
	for _, i := range s.leaving {
		if includes(i) {
			before.add(i)
		}
	}
	return before, after
}

// harmOf compares the instances of a group of callers before and after the drain. Whatever makes nothing worse is
// harmless, such as the drain of a failing instance in an outage.
func (s *trafficSplit) harmOf(g callerGroup, before, after tally) harm {
	wasProtected := s.service.Protects(before.healthy, before.all)
	switch {
	case before.working > 0 && after.working == 0:
		return emptied
	case g.Selection != nil: // the threshold applies to the whole list, from which it selects
		return harmless
	case after.failing > 0 && !wasProtected && s.service.Protects(after.healthy, after.all):
		return protected
	}
	return harmless
}
