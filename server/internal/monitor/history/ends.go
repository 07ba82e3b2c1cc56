package history

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"rollcall/naming"
)

const (
	lossDelay    = time.Minute      // for which vacancies must outnumber the instances in traffic
	vacancyLife  = time.Hour        // after which a vacancy expires
	restartCount = 3                // ends and returns that make an address a restarting one
	restartSpan  = 20 * time.Minute // within which they must happen; Kubernetes delays each by up to five minutes
	restartQuiet = 10 * time.Minute // without an end, after which the address no longer counts as restarting
)

// An address has recovered if it stays recoveryFactor times as long as before its previous end, within these bounds.
const (
	recoveryFactor = 3
	leastRecovery  = 10 * time.Second
	mostRecovery   = restartQuiet / 2
)

// The number of deregistrations after which an application is known to deregister when it stops.
const (
	fewEnds  = 3
	manyEnds = 12 // if some instances have deregistered while the others vanished
)

// evidence has the last 32 ends of a service.
type evidence struct {
	Orderly uint32 // one bit for each end, the newest lowest; 1: the client has deregistered
	Ends    uint8
}

func (e *evidence) add(orderly bool) {
	e.Orderly, e.Ends = e.Orderly<<1, min(e.Ends+1, 32)
	if orderly {
		e.Orderly |= 1
	}
}

// deregisters reports whether at least needed ends were deregistrations, and the other ends are rare. One other end
// takes 4 deregistrations, and each further one takes 8 more.
func (e evidence) deregisters(needed int) bool {
	orderly := bits.OnesCount32(e.Orderly)
	return orderly >= needed && orderly >= 8*(int(e.Ends)-orderly)-4
}

// address is an instance that has ended without deregistering.
type address struct {
	Last       time.Time   // its last such end
	Before     evidence    // of the service, before that end
	Away       bool        // it has not returned since
	Vacant     bool        // and no other instance has arrived in its place
	Returns    []time.Time // the last ends from which it has returned, the oldest first
	Restarting time.Time   // the first end of its crash loop; zero: it has none

	Relapse time.Time     // its first end since it has last recovered
	Arrived time.Time     // its last return
	Stayed  time.Duration // from the return before its last end to that end
}

// ends follows how the instances of one service end. It has no clock.
type ends struct {
	Recent      evidence
	LastEnd     time.Time // that was unannounced
	Mixed       time.Time // of the last deregistration that closely followed such an end
	Addresses   map[naming.InstanceKey]*address
	Vacancies   int
	Outnumbered time.Time // since when there are more vacancies than instances in traffic; zero: there are not

	newcomers int // arrivals that have not filled a vacancy yet
}

func (e *ends) deregister(now time.Time) {
	e.Recent.add(true)
	if now.Sub(e.LastEnd) < lossDelay {
		e.Mixed = now
	}
}

// vanish records an unannounced end.
func (e *ends) vanish(k naming.InstanceKey, now time.Time) {
	a := e.Addresses[k]
	if a == nil {
		if e.Addresses == nil {
			e.Addresses = make(map[naming.InstanceKey]*address)
		}
		a = &address{Arrived: now}
		e.Addresses[k] = a
	}
	stayed := now.Sub(a.Arrived)
	needed := cmp.Or(recoveryFactor*a.Stayed, lossDelay) // the stay before the first end is not known
	if stayed >= min(max(needed, leastRecovery), mostRecovery) {
		a.Relapse = now
	}
	a.Stayed = stayed
	if !a.Vacant {
		e.Vacancies++
	}
	a.Last, a.Before, a.Away, a.Vacant = now, e.Recent, true, true
	if e.Recent.Orderly&1 == 1 || now.Sub(e.LastEnd) > restartSpan {
		e.Recent.add(false)
	}
	e.LastEnd = now
}

// isAway reports whether an address has ended unannounced, and has not returned.
func (e *ends) isAway(k naming.InstanceKey) bool { return e.Addresses[k] != nil && e.Addresses[k].Away }

// arrive records an instance at an address that was not listed.
func (e *ends) arrive(k naming.InstanceKey, now time.Time) {
	a := e.Addresses[k]
	if e.isAway(k) {
		a.Away, a.Arrived, a.Returns = false, now, appendUpTo(restartCount, a.Returns, a.Last)
		if len(a.Returns) == restartCount && a.Last.Sub(a.Returns[0]) <= restartSpan && a.Restarting.IsZero() {
			a.Restarting = a.Returns[0]
		}
	}
	if a != nil && a.Vacant {
		e.fill(a)
	} else {
		e.newcomers++
	}
	e.newcomers = min(e.newcomers, e.Vacancies) // saving any for later vacancies would make nodes disagree
}

func (e *ends) fill(a *address) {
	a.Vacant = false
	e.Vacancies--
}

// review gives the newest vacancies to the newcomers, and forgets what has expired.
func (e *ends) review(inTraffic int, now time.Time) {
	var open []*address
	for k, a := range e.Addresses {
		age := now.Sub(a.Last)
		if a.Vacant && age >= vacancyLife {
			e.fill(a)
		}
		if age >= restartQuiet {
			a.Restarting = time.Time{}
		}
		if a.Vacant && e.newcomers > 0 {
			open = append(open, a)
		}
		if !a.Vacant && age >= restartSpan {
			delete(e.Addresses, k)
		}
	}
	slices.SortFunc(open, func(a, b *address) int { return b.Last.Compare(a.Last) })
	for _, a := range open[:min(len(open), e.newcomers)] {
		e.fill(a)
	}
	e.newcomers = 0
	if len(e.Addresses) == 0 {
		e.Addresses = nil // a map never shrinks
	}
	switch {
	case e.Vacancies <= inTraffic:
		e.Outnumbered = time.Time{}
	case e.Outnumbered.IsZero():
		e.Outnumbered = now
	}
}

// loss returns the time of the oldest vacancy, and whether the application was known to deregister by then. There
// must be a vacancy.
func (e *ends) loss() (since time.Time, deregisters bool) {
	var oldest *address
	for _, a := range e.Addresses {
		if a.Vacant && (oldest == nil || a.Last.Before(oldest.Last)) {
			oldest = a
		}
	}
	needed := fewEnds
	if !e.Mixed.Before(oldest.Last) {
		needed = manyEnds
	}
	return oldest.Last, oldest.Before.deregisters(needed)
}

// ended returns when the present loss or crash loop of an address began, or began anew; zero: it has neither.
func (a *address) ended() time.Time {
	switch {
	case a.Vacant && a.Restarting.IsZero():
		return a.Last
	case !a.Restarting.IsZero() && a.Relapse.After(a.Restarting):
		return a.Relapse
	}
	return a.Restarting
}
