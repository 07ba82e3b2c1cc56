package history

import (
	"cmp"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

const (
	// justAfter is how soon after a publication a departure counts as evidence against it.
	justAfter = time.Minute
	// Steady is how long an instance must stay before it counts as recovered.
	Steady = 2 * time.Minute
)

// effect is what has become of the instances of one service after a publication. It holds the first departure of
// each instance since then.
type effect struct {
	failed map[naming.InstanceKey]*departure // all that are lost or restarting; nil: it did not leave within [Window]

	// These have received the publication, and have departed just after it.
	left     []*departure // outside a deployment, and are still missing
	repeated []*departure // and again soon after their return
	crashed  []*departure // without deregistering, and were well before
}

func (s *service) effectOf(p *publication, k naming.ServiceKey, now time.Time) (e effect) {
	if !s.departedAfter(p) {
		return e
	}
	e.failed = make(map[naming.InstanceKey]*departure)
	for instance, all := range s.byInstance() {
		last := all[len(all)-1]
		emptied := last.Remaining == 0 && s.isDown()
		failed := last.isLooping(now) || last.Open && (last.isCrash() || emptied)
		n := slices.IndexFunc(all, func(d *departure) bool { return p.precedes(d.At) })
		switch {
		case n >= 0 && p.Sent[k].of(instance) > Unsure && all[n].At.Sub(p.Time) <= justAfter:
			e.add(p, all[:n], all[n:], failed, now)
		case failed && n >= 0:
			e.failed[instance] = all[n]
		case failed:
			e.failed[instance] = nil
		}
	}
	return e
}

// add judges a recipient by its departures before and after the publication. failed is the result without it.
func (e *effect) add(p *publication, before, after []*departure, failed bool, now time.Time) {
	first, last := after[0], after[len(after)-1]
	deploying := first.Arrived.After(p.Time)
	if first.Open && !deploying {
		e.left, failed = append(e.left, first), true
	}
	if len(after) > 1 && after[1].At.Sub(first.Returned) < Steady && now.Sub(last.At) < restartQuiet && !deploying {
		e.repeated, failed = append(e.repeated, first), true
	}
	if !failed {
		return
	}
	e.failed[first.Instance] = first
	wasFailing := slices.ContainsFunc(before, func(d *departure) bool { return d.isCrash() && p.Time.Sub(d.At) < restartQuiet })
	if first.isCrash() && !wasFailing {
		e.crashed = append(e.crashed, first)
	}
}

// isLoss reports whether most instances have left, or at least two and half of them have crashed.
func (e *effect) isLoss(inTraffic int, now time.Time) bool {
	if len(e.left) == 0 {
		return false
	}
	remaining := slices.MinFunc(e.left, func(a, b *departure) int { return a.Remaining - b.Remaining }).Remaining
	remaining = max(remaining, inTraffic)
	lost := summarize(e.left)
	halfCrashed := !lost.Orderly && lost.Count >= max(remaining, 2)
	return (lost.Count > remaining || halfCrashed) && now.Sub(lost.Since) >= lossDelay
}

// isStrong reports whether the effect justifies an undo: most failed instances have crashed just after the
// publication. If the application is always killed, that may be a scale-down, so it must also be down or restarting.
func (e *effect) isStrong(s *service) bool {
	if 2*len(e.crashed) <= len(e.failed) {
		return false
	}
	first := slices.MinFunc(e.crashed, func(a, b *departure) int { return a.At.Compare(b.At) })
	return !first.Habit.isKilled() || s.isDown() || len(e.repeated) > 0
}

// spreadLocked returns the recipients of a publication that are healthy, and those that have failed after it.
func (t *Tracker) spreadLocked(p *publication) (healthy []naming.ServiceKey, failing []*service) {
	for k, r := range p.Sent {
		switch s := t.all[k]; {
		case s == nil || !r.Certain:
		case s.departedAfter(p) && s.mayBeFailing():
			failing = append(failing, s)
		case s.Timeline.InTraffic > 0:
			healthy = append(healthy, k)
		}
	}
	return healthy, failing
}

// mostSurvivedLocked reports whether most services, or most clients, have received a publication without harm. The
// clients count too, because those that share a host cannot be matched with their services.
func (t *Tracker) mostSurvivedLocked(p *publication) bool {
	healthy, failing := t.spreadLocked(p)
	processes := 0
	for _, s := range failing {
		processes += s.Timeline.InTraffic
		for _, d := range s.Departures {
			if p.precedes(d.At) {
				processes++
			}
		}
	}
	return len(healthy) > len(failing) || p.Readers > 2*processes
}

// ChangedBefore returns the publications that the failed instances of a service were sent before they departed, without
// their texts and their present state. Those that most of them got are first, and then the newest. Suspect is set if
// the evidence is strong. It counts the healthy services that visible accepts; nil: all.
func (t *Tracker) ChangedBefore(k naming.ServiceKey, visible func(naming.ServiceKey) bool) (out []api.PrecedingChange) {
	t.lockCurrent()
	defer t.mu.Unlock()
	s := t.departed[k]
	if s == nil {
		return nil
	}
	present, _ := t.router.Service(k)
	for _, p := range s.received {
		e := s.effectOf(p, k, time.Now())
		c := p.describe(p.Sent[k], e.failed, inTraffic(&present))
		if c.Lost.Sent == 0 {
			continue
		}
		healthy, _ := t.spreadLocked(p)
		for _, other := range healthy {
			if other != k && (visible == nil || visible(other)) {
				c.HealthyServices++
			}
		}
		c.Suspect = e.isStrong(s) && !t.mostSurvivedLocked(p)
		out = append(out, c)
	}
	slices.SortFunc(out, func(a, b api.PrecedingChange) int {
		return cmp.Or(b.Lost.Sent-a.Lost.Sent, b.Time.Compare(a.Time), cmp.Compare(b.Version, a.Version))
	})
	return out
}

// CrashedWith reports whether a recipient of a version, in any service, crashed just after it and by some time.
func (t *Tracker) CrashedWith(v Version, by time.Time) bool {
	t.lockCurrent()
	defer t.mu.Unlock()
	p := t.publications[v]
	if p == nil {
		return false
	}
	for k, r := range p.Sent {
		crashed := func(d *departure) bool {
			return d.isCrash() && p.precedes(d.At) && d.At.Sub(p.Time) <= justAfter && !d.At.After(by) && r.of(d.Instance) > Unsure
		}
		if s := t.departed[k]; s != nil && s.last(crashed) != nil {
			return true
		}
	}
	return false
}

func (p *publication) describe(r *receipts, failed map[naming.InstanceKey]*departure, present []*naming.Instance) api.PrecedingChange {
	c := api.PrecedingChange{
		ConfigName: api.ConfigNameOf(p.Version.Config), Version: p.Version.Number, Release: p.Release, Removed: p.Removed,
		Author: p.Author, Time: p.Time, LeadMs: Window.Milliseconds(),
	}
	count := func(reach *api.Reach, how Receipt) {
		reach.Instances++
		if how > Unsure {
			reach.Sent++
		} else if how == Unsure {
			reach.Unknown++
		}
		c.SameAddress = c.SameAddress || how == ByAddress || how == ByEnd
	}
	for instance, d := range failed {
		how := r.of(instance)
		if d == nil {
			how = 0
		} else if how > Unsure {
			c.LeadMs = min(c.LeadMs, d.At.Sub(p.Time).Milliseconds())
		}
		count(&c.Lost, how)
	}
	for _, i := range present {
		if _, found := failed[i.Key()]; !found {
			count(&c.Remaining, r.of(i.Key()))
		}
	}
	return c
}
