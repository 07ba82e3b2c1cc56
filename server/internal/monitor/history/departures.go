package history

import (
	"math/bits"
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

const (
	departureLife = time.Hour
	restartCount  = 3                // crashes and returns that make a crash loop
	restartSpan   = 20 * time.Minute // within which they must happen; Kubernetes delays each by up to five minutes
	restartQuiet  = 10 * time.Minute // without a departure, after which a loop has ended

	uncounted = -1
)

// habit says how the last 32 instances of a service have ended.
type habit struct {
	Orderly uint32 // one bit for each, the newest lowest; 1: the client has deregistered
	Ends    uint8  // the number of valid bits; files have this name
}

func (h *habit) add(orderly bool) {
	h.Orderly, h.Ends = h.Orderly<<1, min(h.Ends+1, 32)
	if orderly {
		h.Orderly |= 1
	}
}

// deregisters reports whether there were at least needed deregistrations, and crashes are rare. One crash takes
// 4 deregistrations, and each further one takes 8 more.
func (h habit) deregisters(needed int) bool {
	orderly := bits.OnesCount32(h.Orderly)
	return orderly >= needed && orderly >= 8*(int(h.Ends)-orderly)-4
}

// isKilled reports whether the application is known to stop without deregistering.
func (h habit) isKilled() bool { return h.Orderly == 0 && h.Ends >= 2 }

// departure is an instance that has left traffic, and was not taken out by an operator.
type departure struct {
	Instance  naming.InstanceKey
	At        time.Time
	Cause     consistency.Cause
	Remaining int       // instances in traffic just afterwards
	Habit     habit     // of the service until then
	Arrived   time.Time // [service.Arrived] at that time
	Open      bool      // neither it nor another instance has taken its place
	Returned  time.Time // zero: it has not
	Loop      time.Time // the first crash of its crash loop; zero: it is in none

	replacement *arrival // the registration that has closed it; see [service.reconnected]
	version     uint64   // of the removal
}

// arrival is a registration in a service.
type arrival struct {
	Publisher string
	Instance  naming.InstanceKey
}

// isCrash reports whether the instance has ended without deregistering.
func (d *departure) isCrash() bool {
	return d.endedAlone() || d.Cause == consistency.CauseNodeLost
}

// endedAlone reports whether the instance has crashed while its node was running. Only that says something about
// the application: otherwise it may just be slow to reconnect.
func (d *departure) endedAlone() bool {
	return d.Cause == consistency.CauseConnectionClosed || d.Cause == consistency.CauseHeartbeatExpired
}

func (d *departure) isLooping(now time.Time) bool {
	return !d.Loop.IsZero() && now.Sub(d.At) < restartQuiet
}

// last returns the newest departure that fits; nil: there is none.
func (s *service) last(fits func(*departure) bool) *departure {
	for n := len(s.Departures) - 1; n >= 0; n-- {
		if d := &s.Departures[n]; fits(d) {
			return d
		}
	}
	return nil
}

// byInstance returns the departures of each instance, the oldest first.
func (s *service) byInstance() map[naming.InstanceKey][]*departure {
	all := make(map[naming.InstanceKey][]*departure)
	for n, d := range s.Departures {
		all[d.Instance] = append(all[d.Instance], &s.Departures[n])
	}
	return all
}

// limitFor returns the number of departures, in all services, from which on d is not recorded. Deployments leave half
// of the space for crashes, and for each deregistration that marks the crash before it as part of a scale-down.
func (s *service) limitFor(d *departure) int {
	n := len(s.Departures)
	followsCrash := n > 0 && s.Departures[n-1].isCrash() && d.At.Sub(s.Departures[n-1].At) < lossDelay
	if d.isCrash() || followsCrash {
		return maxDepartures
	}
	return maxDepartures / 2
}

// absences returns the departures of an instance from which it has not returned.
func (s *service) absences(k naming.InstanceKey) (out []*departure) {
	if len(s.Departures) == 0 {
		return nil
	}
	for _, n := range s.indexed().of[k].absences {
		out = append(out, &s.Departures[n])
	}
	return out
}

func (s *service) depart(d departure) {
	x := s.indexed()
	for _, n := range x.closedBy[d.Instance] { // its later entries are not older
		s.Departures[n].replacement = nil
	}
	delete(x.closedBy, d.Instance)
	d.Remaining, d.Habit, d.Arrived, d.Open = uncounted, s.Habit, s.Arrived, true
	if d.endedAlone() {
		if before, found := x.of[d.Instance]; found && s.Departures[before.last].isLooping(d.At) {
			d.Loop = s.Departures[before.last].Loop
		}
		if x.lastCrash < 0 || s.Habit.Orderly&1 == 1 || d.At.Sub(s.Departures[x.lastCrash].At) > restartSpan {
			s.Habit.add(false)
		}
	}
	x.add(len(s.Departures), &d)
	s.Departures = append(s.Departures, d)
}

// arrive records a registration. It closes its own departure, or else the newest open one.
func (s *service) arrive(k consistency.Key, now time.Time, reconnected bool) {
	if len(s.Departures) == 0 { // most registrations need no index
		if !reconnected {
			s.Arrived = now
		}
		return
	}
	x := s.indexed()
	n, returned := x.takeAbsence(k.Instance)
	switch {
	case returned:
		s.Departures[n].Returned = now
		s.countRestart(&s.Departures[n])
	case reconnected:
		return
	default:
		s.Arrived = now
	}
	for found := returned; !found || !s.Departures[n].Open; {
		if n, found = pop(&x.open); !found {
			return
		}
	}
	s.Departures[n].Open = false
	s.Departures[n].replacement = &arrival{k.Publisher, k.Instance}
	x.closedBy[k.Instance] = inserted(x.closedBy[k.Instance], n)
}

// reconnected records that a client has left an entry behind for another connection. If that entry is older than the
// one that has closed a departure, the instance was no replacement.
func (s *service) reconnected(old consistency.Key) {
	if len(s.Departures) == 0 {
		return
	}
	x := s.indexed()
	closed := x.closedBy[old.Instance]
	n, found := pop(&closed)
	if !found {
		return
	}
	d := &s.Departures[n]
	d.Open = d.Returned.IsZero() && d.replacement.Publisher != old.Publisher
	d.replacement, x.closedBy[old.Instance] = nil, closed
	if d.Open {
		x.open = inserted(x.open, n)
	}
}

// countRestart notes the return of an instance.
func (s *service) countRestart(d *departure) {
	if !d.endedAlone() {
		return
	}
	s.restarts++
	crashes := s.indexed().of[d.Instance].crashes
	if !d.Loop.IsZero() || len(crashes) < restartCount {
		return
	}
	if first := s.Departures[crashes[len(crashes)-restartCount]].At; d.At.Sub(first) <= restartSpan {
		d.Loop = first
	}
}

// expireDepartures keeps the start of an outage or a crash loop for as long as it lasts, to show what preceded it.
func (s *service) expireDepartures(now time.Time) {
	if s.isDown() {
		now = s.Emptied
	}
	loops := make(map[int64]bool) // by their starts
	for n := range s.Departures {
		if d := &s.Departures[n]; d.isLooping(now) {
			loops[d.Loop.UnixNano()] = true
		}
	}
	s.index, s.Departures = nil, slices.DeleteFunc(s.Departures, func(d departure) bool {
		return now.Sub(d.At) >= departureLife && !loops[d.At.UnixNano()]
	})
	if len(s.Departures) == 0 {
		s.Departures = nil
	}
}
