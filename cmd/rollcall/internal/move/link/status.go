package link

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"rollcall/client"
	"rollcall/internal/problem"
	"rollcall/internal/text/printable"
)

// Status is the state of a link. Its arrays are indexed by [Side].
type Status struct {
	// NotReady is nil after the first pass, while the link has no warning.
	NotReady error
	// NotConnected is nil after the first pass, while both sides answer.
	NotConnected error
	Services     int
	Up           [2]bool
	Registered   [2]int // ephemeral instances that are no copies
	Copies       [2]int // that the side has accepted from this link
	LeftOut      int    // services and instances that cannot be copied
}

// survey is the result of one pass of the supervisor.
type survey struct {
	Status
	pending  bool       // some names, lists or copies are under way
	outages  [2]*outage // nil: the side answers
	failures []failure
	leftOut  []fault // each line is a name with the reason
	masked   []fault
}

// fault is a condition that a survey has found.
type fault struct {
	kind  *problem.Kind
	about problem.Subject
	line  string // for the output of the link
	args  []any  // for the texts of the kind
}

// maxSubject keeps the texts of a subject so short that the table stores them unchanged.
const maxSubject = 512

func invalidName(about problem.Subject, name string, err error) fault {
	about.Name = printable.Clip(about.Name, maxSubject)
	return fault{problem.LinkNameInvalid, about, fmt.Sprintf("%s (%v)", name, err), []any{"reason", err}}
}

// outage is the time in which a side does not answer.
type outage struct {
	since  time.Time
	reason error
}

// failure is a failed call. Those with the same kind are reported once.
type failure struct {
	kind string
	err  error
}

func (v *survey) fail(err error) {
	if err == nil {
		return
	}
	kind := printable.Clip(err.Error(), maxSubject)
	if at, ok := errors.AsType[*sideError](err); ok {
		if v.outages[at.side] != nil {
			return
		}
		kind = at.side.String()
		if refusal, ok := errors.AsType[*client.ServerError](err); ok {
			kind = fmt.Sprint(kind, refusal.Request, refusal.Code)
		}
	}
	if !slices.ContainsFunc(v.failures, func(f failure) bool { return f.kind == kind }) {
		v.failures = append(v.failures, failure{kind, err})
	}
}

// supervise expires the lists of a side that does not answer, repeats calls, and returns the state of the link. Only
// one goroutine may call it.
func (l *link) supervise(now time.Time, repair bool) *survey {
	v := new(survey)
	l.mu.Lock()
	connections, invalid, err := l.connections, l.invalid, l.err
	l.mu.Unlock()
	for _, side := range sides() {
		for _, c := range connections[side] {
			c.answeredAt = cmp.Or(c.hooks.Answered(), c.answeredAt)
			reason := c.hooks.Outdated()
			connecting := errors.Is(reason, client.ErrNotConnected) // it is new, and no attempt has failed
			if reason == nil || connecting {
				c.outdatedAt, v.pending = time.Time{}, v.pending || connecting
				continue
			}
			if c.outdatedAt.IsZero() {
				c.outdatedAt = c.lostAt(now)
			}
			if v.outages[side] == nil || c.outdatedAt.Before(v.outages[side].since) {
				v.outages[side] = &outage{c.outdatedAt, reason}
			}
		}
		v.Up[side] = v.outages[side] == nil
	}
	v.fail(err)
	v.leftOut = slices.Clone(invalid)
	for _, n := range l.allNamespaces() {
		n.survey(v)
		for _, s := range n.all() {
			s.ageLists(v, now)
			s.retry(now, repair && v.Up == [2]bool{true, true})
			s.survey(v)
		}
	}
	slices.SortFunc(v.leftOut, func(a, b fault) int { return cmp.Compare(a.line, b.line) })
	v.leftOut = slices.CompactFunc(v.leftOut, func(a, b fault) bool { return a.line == b.line })
	v.LeftOut = len(v.leftOut)
	return v
}

func (n *namespace) survey(v *survey) {
	if n.task != nil {
		switch err := n.task.Ready(); {
		case errors.Is(err, ErrStarting):
			v.pending = true
		case err != nil && v.Up == [2]bool{true, true}: // an outage is reported already
			v.failures = append(v.failures, failure{"task " + n.id, fmt.Errorf("namespace %s: %w", n.id, err)})
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	v.fail(n.err)
	v.pending = v.pending || !n.read && n.err == nil
	v.leftOut = append(v.leftOut, n.invalid...)
}

func (s *service) survey(v *survey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v.Services++
	unpublished := s.task != nil && s.task.Unpublished(s.key)
	if s.leftOut && !unpublished {
		line := s.link.nameOf(s.key) + " (persistent, and the sides differ; run rollcall migrate)"
		v.leftOut = append(v.leftOut, fault{problem.LinkPersistent, problem.Service(s.key), line, []any{"name", s.key.Name}})
	}
	for _, side := range sides() {
		d := &s.sides[side]
		awaitsFirstList := d.calls == callsIdle && d.listing == listAwaited
		v.pending = v.pending || d.calls == callsRunning || awaitsFirstList
		v.Copies[side] += len(d.sent)
		v.Registered[side] += d.registered
		if d.calls.failing() {
			v.fail(&sideError{side, d.err})
		}
		s.surveyCopiesLocked(v, side)
	}
}
