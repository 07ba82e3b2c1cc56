package rollout

import (
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

// condition is the state of a recipient in one round.
type condition uint8

const (
	well        condition = iota
	unconfirmed           // it listens, and does not have the content yet
	absent                // it may be on its way to another node
	excused               // it proves nothing
	harmed
)

// instanceState is what has become of an instance since its address got the content.
type instanceState uint8

const (
	running       instanceState = iota
	drained                     // by an operator
	failingBefore               // or it was still starting
	failing                     // its check
	disabled                    // by itself
	vanished                    // it has ended, has restarted, or sends no heartbeats
)

// instanceEvidence describes one instance of a recipient.
type instanceEvidence struct {
	address string
	state   instanceState
	reason  string // of a failed check
}

// evidence is what one round has found at one address.
type evidence struct {
	now       time.Time
	listeners []listener
	instances []instanceEvidence
	// uncertain is set while clients may be missing. disturbed is set if a node has lost its clients since the address
	// became a recipient.
	uncertain, disturbed bool
}

// assess returns the condition of a recipient, and the evidence of its harm.
func (e *evidence) assess(r recipient) (condition, *api.Message) {
	if e.instance(drained, failingBefore) != nil || e.refusesSince(time.Time{}, r.Since) || e.isDenied() {
		return excused, nil
	}
	if harm := e.directHarm(r); harm != nil {
		return harmed, harm
	}
	gone := e.disappearance(r)
	switch {
	case gone == nil && e.has(func(l listener) bool { return l.Left == 0 && !l.Current }):
		return unconfirmed, nil
	case gone == nil:
		return well, nil
	case e.uncertain, !e.listens() && e.has(func(l listener) bool { return !l.Overdue }):
		return absent, nil
	case e.disturbed, e.has(func(l listener) bool { return l.Moved && e.leftAfter(l, r.Since) }):
		return excused, nil
	}
	return harmed, gone
}

// directHarm returns the evidence that no event of another node can explain; nil if there is none.
func (e *evidence) directHarm(r recipient) *api.Message {
	for _, l := range e.listeners {
		// A long poll ends for many reasons, so only the lack of the next one counts.
		if e.leftAfter(l, r.Since) && !l.Moved && !l.Polls {
			after := (e.now.Sub(r.Since) - l.Left).Round(100 * time.Millisecond)
			return message.New("harm.disconnected", "address", r.Address, "duration", after)
		}
	}
	if e.refusesSince(r.Since, e.now) && e.has(func(l listener) bool { return l.Refuses > 0 && !l.Current }) {
		return message.New("harm.refused", "address", r.Address)
	}
	if i := e.instance(failing); i != nil {
		return message.New("harm.failing", "address", i.address, "detail", i.reason)
	}
	if i := e.instance(disabled); i != nil {
		return message.New("harm.disabled", "address", i.address)
	}
	return nil
}

// disappearance describes a listener or an instance that is missing; nil if none is.
func (e *evidence) disappearance(r recipient) *api.Message {
	if !e.listens() {
		return message.New("harm.silent", "address", r.Address)
	}
	if i := e.instance(vanished); i != nil {
		return message.New("harm.ended", "address", i.address)
	}
	if r.Registers && len(e.instances) == 0 {
		return message.New("harm.ended", "address", r.Address)
	}
	return nil
}

// isFit reports whether the address can prove something from now on.
func (e *evidence) isFit(registers bool) bool {
	hasInstance := len(e.instances) > 0 || !registers
	allRun := !slices.ContainsFunc(e.instances, func(i instanceEvidence) bool { return i.state != running })
	return e.listens() && hasInstance && allRun && !e.refusesSince(time.Time{}, e.now) && !e.isDenied()
}

func (e *evidence) has(fits func(listener) bool) bool { return slices.ContainsFunc(e.listeners, fits) }

func (e *evidence) listens() bool { return e.has(func(l listener) bool { return l.Left == 0 }) }

func (e *evidence) isDenied() bool {
	return e.has(func(l listener) bool { return l.Left == 0 && l.Denied })
}

func (e *evidence) leftAfter(l listener, since time.Time) bool {
	return l.Left > 0 && e.now.Add(-l.Left).After(since)
}

// refusesSince reports whether a renderer is failing, and began to within a period.
func (e *evidence) refusesSince(from, to time.Time) bool {
	return e.has(func(l listener) bool {
		began := e.now.Add(-l.Refuses)
		return l.Left == 0 && l.Refuses > 0 && !began.Before(from) && began.Before(to)
	})
}

// instance returns the first instance in one of some states; nil if there is none.
func (e *evidence) instance(states ...instanceState) *instanceEvidence {
	n := slices.IndexFunc(e.instances, func(i instanceEvidence) bool { return slices.Contains(states, i.state) })
	if n < 0 {
		return nil
	}
	return &e.instances[n]
}
