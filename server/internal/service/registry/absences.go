package registry

import (
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// subject is an instance, or the whole service if the instance is zero.
type subject struct {
	service  naming.ServiceKey
	instance naming.InstanceKey
}

// absence says since when something is gone that this node has listed. It is immutable.
type absence struct {
	subject
	in       *absences
	since    time.Time
	nodeLost bool // an instance was lost with its node: its client may be alive, so the records stay
}

// absences are the present absences of one kind.
type absences struct {
	expiry time.Duration     // after which the records are deleted
	cause  consistency.Cause // of that deletion

	mu        sync.Mutex
	bySubject map[subject]*absence
}

func newAbsences(expiry time.Duration, cause consistency.Cause) *absences {
	return &absences{expiry: expiry, cause: cause, bySubject: make(map[subject]*absence)}
}

// begin starts an absence. It replaces an earlier one, and keeps its nodeLost.
func (all *absences) begin(s subject, nodeLost bool) *absence {
	all.mu.Lock()
	defer all.mu.Unlock()
	if earlier := all.bySubject[s]; earlier != nil && earlier.nodeLost {
		nodeLost = true
	}
	all.bySubject[s] = &absence{s, all, time.Now(), nodeLost}
	return all.bySubject[s]
}

// end forgets the absence of a subject.
func (all *absences) end(s subject) {
	all.mu.Lock()
	defer all.mu.Unlock()
	compactmap.Delete(&all.bySubject, s)
}

// of returns the absence of a subject; nil if there is none.
func (all *absences) of(s subject) *absence {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.bySubject[s]
}

// has reports whether a service is empty and still listed.
func (all *absences) has(k naming.ServiceKey) bool {
	a := all.of(subject{service: k})
	return a != nil && time.Since(a.since) < all.expiry
}

// lasts reports whether the absence has neither ended nor been replaced.
func (a *absence) lasts() bool { return a.in.of(a.subject) == a }

// end forgets the absence unless it has been replaced.
func (a *absence) end() {
	a.in.mu.Lock()
	defer a.in.mu.Unlock()
	if a.in.bySubject[a.subject] == a {
		compactmap.Delete(&a.in.bySubject, a.subject)
	}
}
