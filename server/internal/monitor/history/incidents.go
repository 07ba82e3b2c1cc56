package history

import (
	"context"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// lossDelay is how long instances may be missing in a deployment.
const lossDelay = time.Minute

// The number of deregistrations after which an application is known to deregister when it stops.
const (
	fewDeregistrations  = 3
	manyDeregistrations = 12 // if some instances have deregistered while the others crashed, as in a scale-down
)

// Incident is a service that has lost instances, or has restarting ones. Nodes of different releases exchange it.
type Incident struct {
	Service   naming.ServiceKey
	Code      api.ProblemCode
	Since     time.Time // of the first departure
	Count     int       // of the lost or restarting instances
	InTraffic int
	Certain   bool   `json:"Deregisters"` // of a loss: there is evidence that it is no scale-down
	Orderly   bool   // some of the instances have deregistered
	Address   string // that has been restarting for longest
}

// Incidents returns the incidents of the services that have callers at this node, in any order. An incident stays
// while its last caller may be moving to another node. A service without an instance in traffic has no loss, but an
// [Outage].
func (t *Tracker) Incidents() (out []Incident) {
	t.lockCurrent()
	defer t.mu.Unlock()
	harmless, now := make(map[*publication]bool), time.Now()
	maps.DeleteFunc(t.reported, func(_ naming.ServiceKey, at time.Time) bool { return now.Sub(at) >= reconnectTime })
	for k, s := range t.departed {
		called := t.Called(k)
		if !called && t.reported[k].IsZero() {
			continue
		}
		found := t.incidentsLocked(k, s, harmless)
		if called && len(found) > 0 {
			t.reported[k] = now
		}
		out = append(out, found...)
	}
	return out
}

// incidentsLocked judges one service. harmless keeps the results of mostSurvivedLocked, because thousands of services
// can fail after the same publication.
func (t *Tracker) incidentsLocked(k naming.ServiceKey, s *service, harmless map[*publication]bool) []Incident {
	now := time.Now()
	loss, loop := s.loss(now), s.crashLoop(now)
	for p, e := range s.effects(k, now) {
		lost := summarize(e.left)
		crashedAfterChange := len(e.crashed) > 0 && p.isChange()
		loss.Certain = loss.Certain || crashedAfterChange || slices.ContainsFunc(e.left, (*departure).isCrash)
		isLoss, isLoop := !loss.isWarning() && e.isLoss(s.Timeline.InTraffic, now), loop.Count == 0 && len(e.repeated) > 0
		if !isLoss && !isLoop {
			continue
		}
		if _, known := harmless[p]; !known {
			harmless[p] = t.mostSurvivedLocked(p)
		}
		if isLoss && !harmless[p] {
			loss, loss.Certain = lost, true
		}
		if isLoop && !harmless[p] {
			loop = summarize(e.repeated)
		}
	}
	var out []Incident
	add := func(found Incident, code api.ProblemCode) {
		found.Service, found.Code, found.InTraffic = k, code, s.Timeline.InTraffic
		out = append(out, found)
	}
	if loss.Count > 0 && s.Timeline.InTraffic > 0 {
		add(loss, api.ProblemInstancesLost)
	}
	if loop.Count > 0 && !t.isRepairedLocked(s, now) {
		add(loop, api.ProblemInstancesRestarting)
	}
	return out
}

func (t Incident) isWarning() bool { return t.Count > 0 && t.Certain }

func summarize(departures []*departure) (t Incident) {
	for _, d := range departures {
		if t.Count == 0 || d.At.Before(t.Since) {
			t.Since, t.Address = d.At, d.Instance.Address()
		}
		t.Count++
		t.Orderly = t.Orderly || !d.isCrash()
	}
	return t
}

// loss finds open crashes that outnumber the instances in traffic. They must have done so at one of the crashes, so
// that a later scale-down or drain begins no loss.
func (s *service) loss(now time.Time) Incident {
	var open []*departure
	var lasting bool
	needed := fewDeregistrations
	for n := range s.Departures {
		switch d := &s.Departures[n]; {
		case d.endedAlone() && d.Open:
			open = append(open, d)
			outnumber := len(open) > max(d.Remaining, s.Timeline.InTraffic)
			if outnumber && now.Sub(d.At) >= lossDelay {
				lasting = true
			}
		case !d.isCrash() && len(open) > 0 && d.At.Sub(open[len(open)-1].At) < lossDelay:
			needed = manyDeregistrations
		}
	}
	if !lasting {
		return Incident{}
	}
	loss := summarize(open)
	loss.Certain = open[0].Habit.deregisters(needed)
	return loss
}

func (s *service) crashLoop(now time.Time) Incident {
	var starts []*departure
	seen := make(map[naming.InstanceKey]bool)
	for n := range s.Departures {
		if d := &s.Departures[n]; d.isLooping(now) && !seen[d.Instance] {
			seen[d.Instance] = true
			starts = append(starts, &departure{Instance: d.Instance, At: d.Loop, Cause: d.Cause})
		}
	}
	return summarize(starts)
}

// State is the present state of a service, whether or not it has callers.
type State struct {
	InTraffic int
	Missing   int  // instances that have left around the last departure, and were not replaced
	Expiring  int  // instances that have been unhealthy for a moment, because their heartbeats have stopped
	Looping   bool // it has a crash loop
}

// State returns the state of a service.
func (t *Tracker) State(k naming.ServiceKey) (st State) {
	t.lockCurrent()
	defer t.mu.Unlock()
	s, now := t.all[k], time.Now()
	if s == nil {
		return st
	}
	st.InTraffic = s.Timeline.InTraffic
	st.Looping = s.crashLoop(now).Count > 0 && !t.isRepairedLocked(s, now)
	for _, d := range s.Departures {
		if d.Open && s.Departures[len(s.Departures)-1].At.Sub(d.At) < lossDelay {
			st.Missing++
		}
	}
	for _, since := range s.overdue {
		if now.Sub(since) < lossDelay {
			st.Expiring++
		}
	}
	return st
}

// Knows reports whether a service exists, or has existed recently.
func (t *Tracker) Knows(k naming.ServiceKey) bool {
	t.lockCurrent()
	defer t.mu.Unlock()
	return t.all[k] != nil
}

func (t *Tracker) dismissHere(_ context.Context, k naming.ServiceKey) (failing bool, _ error) {
	t.lockCurrent()
	defer t.mu.Unlock()
	if s := t.departed[k]; s != nil {
		failing = len(t.incidentsLocked(k, s, make(map[*publication]bool))) > 0
		t.departures -= len(s.Departures)
		t.touchLocked(k)
		s.Departures, s.index = nil, nil
	}
	return failing, nil
}
