package history

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

const (
	// justAfter is how soon after a publication a departure counts as evidence against it.
	justAfter = time.Minute
	// nodeGrace covers the default time until the instances of a lost node are removed.
	nodeGrace = time.Minute
	// Steady is how long an instance must stay before it counts as recovered.
	Steady = 2 * time.Minute
)

// effect is what has become of the instances of one service after a publication. It holds the first departure of
// each instance since then, or since the instance has last recovered.
type effect struct {
	failed map[naming.InstanceKey]*departure // all that are lost or restarting; nil: it did not leave within [Window]

	// These have received the publication, and have departed just after it.
	left     []*departure // outside a deployment, and are still missing
	repeated []*departure // and again soon after their return
	crashed  []*departure // without deregistering, and were well before
}

// effects returns the publications that a service has received before a departure, each with its effect.
func (s *service) effects(k naming.ServiceKey, now time.Time) iter.Seq2[*publication, effect] {
	return func(yield func(*publication, effect) bool) {
		if len(s.received) == 0 {
			return
		}
		departures := s.byInstance()
		for _, p := range s.received {
			if s.departedAfter(p) && !yield(p, s.effectOf(p, p.Sent[k], departures, now)) {
				return
			}
		}
	}
}

func (s *service) effectOf(p *publication, sent *audience, departures map[naming.InstanceKey][]*departure, now time.Time) (e effect) {
	e.failed = make(map[naming.InstanceKey]*departure)
	for instance, all := range departures {
		last := all[len(all)-1]
		emptied := last.Remaining == 0 && s.isDown()
		unplanned := last.isCrash() || emptied
		missing := last.Open && unplanned
		failed := missing || last.isLooping(now)
		all = all[onset(all, recoveredBetween):]
		n := slices.IndexFunc(all, func(d *departure) bool { return p.precedes(d.At) })
		switch {
		case n >= 0 && p.justPrecedes(all[n]) && sent.of(instance) > Unsure:
			e.add(p, all[:n], all[n:], failed, s.restartsAgain(all[n:], now))
		case failed && n >= 0 && p.mayExplainNodeLoss(last):
			e.failed[instance], e.left = last, append(e.left, last) // only its node knew whether it has received it
		case failed && n >= 0:
			e.failed[instance] = all[n]
		case failed:
			e.failed[instance] = nil
		}
	}
	return e
}

// onset returns the position of the departure that begins the last series of an instance. separates tells two series apart.
func onset(all []*departure, separates func(previous, d *departure) bool) int {
	n := len(all) - 1
	for ; n > 0; n-- {
		previous, d := all[n-1], all[n]
		sameLoop := !all[len(all)-1].Loop.IsZero() && !previous.At.Before(all[len(all)-1].Loop)
		if !sameLoop && separates(previous, d) {
			break
		}
	}
	return n
}

func recoveredBetween(previous, d *departure) bool {
	return !previous.Returned.IsZero() && d.At.Sub(previous.Returned) >= Steady
}

// lead returns the time from a publication to the present failure of an instance, given its first departure since then.
// A failure that follows a return and a further publication is a new one.
func (s *service) lead(p *publication, first *departure, all []*departure) time.Duration {
	start := all[onset(all, func(previous, d *departure) bool {
		return recoveredBetween(previous, d) || s.publishedBetween(previous, d)
	})]
	return max(start.At.Sub(p.Time), first.At.Sub(p.Time))
}

func (s *service) publishedBetween(previous, d *departure) bool {
	return slices.ContainsFunc(s.received, func(p *publication) bool { return p.Time.After(previous.At) && p.precedes(d.At) })
}

func (p *publication) justPrecedes(d *departure) bool {
	return p.precedes(d.At) && d.At.Sub(p.Time) <= justAfter
}

// isChange is false for a first version, which may be only what the instances were started with.
func (p *publication) isChange() bool { return p.Version.Number > 1 }

// mayExplainNodeLoss reports whether an instance that has ended with its node counts as a crash after the publication.
// As with other crashes, new instances excuse it only after a first version.
func (p *publication) mayExplainNodeLoss(d *departure) bool {
	excused := !p.isChange() && d.Arrived.After(p.Time)
	return d.Cause == consistency.CauseNodeLost && d.At.Sub(p.Time) <= justAfter+nodeGrace && !excused
}

// restartsAgain reports whether an instance has kept departing soon after its return. A restart to apply a further
// publication does not count, nor does the end of a job, which is an outage.
func (s *service) restartsAgain(departures []*departure, now time.Time) bool {
	for n, d := range departures[1:] {
		previous := departures[n]
		if d.At.Sub(previous.Returned) >= Steady {
			break
		}
		endsJob := !d.isCrash() && d.Remaining <= 0
		if !s.publishedBetween(previous, d) && !endsJob {
			return now.Sub(departures[len(departures)-1].At) < restartQuiet
		}
	}
	return false
}

// add judges a recipient by its departures before and after the publication. failed is the result without it.
func (e *effect) add(p *publication, before, after []*departure, failed, restarts bool) {
	first := after[0]
	deploying := first.Arrived.After(p.Time)
	if first.Open && !deploying {
		e.left, failed = append(e.left, first), true
	}
	if restarts && !deploying {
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
	isLarge := lost.Count > remaining || halfCrashed
	return isLarge && now.Sub(lost.Since) >= lossDelay
}

// isStrong reports whether the effect justifies an undo. Most failed instances must have crashed just after the
// publication, and that must not look like a deployment. running counts the recipients that are well.
func (e *effect) isStrong(s *service, running int, now time.Time) bool {
	if 2*len(e.crashed) <= len(e.failed) {
		return false
	}
	first := slices.MinFunc(e.crashed, func(a, b *departure) int { return a.At.Compare(b.At) })
	switch {
	case len(e.repeated) > 0, s.crashLoop(now).Count > 0:
		return true
	case first.Habit.isKilled():
		return s.isDown() && now.Sub(first.At) >= lossDelay
	}
	return len(e.crashed) > running
}

// spreadLocked returns the recipients of a publication that have survived it, and those that have failed just after it.
func (t *Tracker) spreadLocked(p *publication) (survivors []naming.ServiceKey, failing []*service) {
	for k, r := range p.Sent {
		switch s := t.all[k]; {
		case s == nil || !r.Certain:
		case s.last(p.justPrecedes) != nil && s.mayBeFailing():
			failing = append(failing, s)
		default:
			survivors = append(survivors, k)
		}
	}
	return survivors, failing
}

// mostSurvivedLocked reports whether most services, or most clients, have received a publication without harm. The
// clients count too, because those that share a host cannot be matched with their services.
func (t *Tracker) mostSurvivedLocked(p *publication) bool {
	survivors, failing := t.spreadLocked(p)
	running, departed := 0, 0
	for _, s := range failing {
		running += s.Timeline.InTraffic
		for _, d := range s.Departures {
			if p.precedes(d.At) {
				departed++
			}
		}
	}
	others := p.Readers - running
	return len(survivors) > len(failing) || others > running+departed
}

// ChangedBefore returns the publications that the failed instances of a service were sent before they departed, without
// their texts and their present state. Those that most of them got are first, and then the newest. Suspect is set if
// the evidence is strong. It counts the healthy services that visible accepts.
func (t *Tracker) ChangedBefore(k naming.ServiceKey, visible naming.Visibility) (out []api.PrecedingChange) {
	t.lockCurrent()
	defer t.mu.Unlock()
	s := t.departed[k]
	if s == nil {
		return nil
	}
	present, _ := t.router.Service(k)
	for p, e := range s.effects(k, time.Now()) {
		c := s.describe(p, p.Sent[k], e.failed, inTraffic(&present))
		if c.Lost.Sent == 0 {
			continue
		}
		survivors, _ := t.spreadLocked(p)
		for _, other := range survivors {
			isVisible := visible.Shows(other)
			if isVisible && other != k && t.all[other].Timeline.InTraffic > 0 {
				c.HealthyServices++
			}
		}
		c.Suspect = e.isStrong(s, c.Remaining.Sent, time.Now()) && !t.mostSurvivedLocked(p)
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
			return d.isCrash() && p.justPrecedes(d) && !d.At.After(by) && r.of(d.Instance) > Unsure
		}
		if s := t.departed[k]; s != nil && s.last(crashed) != nil {
			return true
		}
	}
	return false
}

func (s *service) describe(
	p *publication, r *audience, failed map[naming.InstanceKey]*departure, present []*naming.Registration,
) api.PrecedingChange {
	c := api.PrecedingChange{
		ConfigName: api.ConfigNameOf(p.Version.Config), Version: p.Version.Number, Release: p.Release, Removed: p.Removed,
		Author: p.Author, Time: p.Time, LeadMs: math.MaxInt64,
	}
	departures := s.byInstance()
	count := func(reach *api.Reach, how Evidence) {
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
		switch {
		case d == nil:
			how = 0
		case how == 0 && d.Cause == consistency.CauseNodeLost: // only that node knew
			how = Unsure
		case how > Unsure:
			c.LeadMs = min(c.LeadMs, s.lead(p, d, departures[instance]).Milliseconds())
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
