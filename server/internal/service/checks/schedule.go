package checks

import (
	"container/heap"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"rollcall/internal/problem"
	"rollcall/server/internal/service/probe"
)

const (
	// unknownSpacing is the time between two connections to targets of a host that have never passed a
	// probe: registrations must not make nodes scan ports.
	unknownSpacing = time.Second / 20
	// idleDecay is the fraction, 1/idleDecay, of idle workers that ends at each tick. Most stay: a new
	// goroutine for each probe would spend a tenth of its time on growing its stack.
	idleDecay = 64
)

// schedule has each target that is not being probed. It allocates nothing per probe.
type schedule struct {
	urgent, routine queue   // urgent: the probe may change a verdict, and goes first
	now             instant // of the last tick; probes up to then are due
	tickAt          instant // the next tick; zero: none is planned
	workers         int
	idle            []chan struct{} // a value wakes the worker, closing ends it
	starting        bool            // a worker was started or woken, and has not taken a target yet
}

func (s *schedule) queueOf(t *target) *queue {
	if t.urgent {
		return &s.urgent
	}
	return &s.routine
}

// next returns the time of a target's next probe; zero while it is being probed.
func (s *schedule) next(t *target) instant {
	if t.position == 0 {
		return 0
	}
	return (*s.queueOf(t))[t.position-1].at
}

func (s *schedule) remove(t *target) {
	if t.position > 0 {
		heap.Remove(s.queueOf(t), int(t.position-1))
	}
}

// first returns the entry to probe next, which may not be due yet. It is zero if there is none.
func (s *schedule) first() entry {
	switch {
	case len(s.urgent) > 0 && (len(s.routine) == 0 || s.urgent[0].at <= max(s.now, s.routine[0].at)):
		return s.urgent[0]
	case len(s.routine) > 0:
		return s.routine[0]
	}
	return entry{}
}

// entry is a planned probe.
type entry struct {
	at     instant
	target *target
}

// queue implements [heap.Interface], with the earliest entry first.
type queue []entry

func (q *queue) Len() int           { return len(*q) }
func (q *queue) Less(a, b int) bool { return (*q)[a].at < (*q)[b].at }

func (q *queue) Swap(a, b int) {
	s := *q
	s[a], s[b] = s[b], s[a]
	s[a].target.position, s[b].target.position = int32(a+1), int32(b+1)
}

func (q *queue) Push(x any) {
	e := x.(entry)
	*q = append(*q, e)
	e.target.position = int32(len(*q))
}

func (q *queue) Pop() any {
	last := len(*q) - 1
	(*q)[last].target.position = 0
	*q = slices.Delete(*q, last, last+1)
	return nil
}

// enqueueLocked plans the next probe of a target, in place of a planned one.
func (c *Checker) enqueueLocked(t *target, at instant, urgent bool) {
	c.schedule.remove(t)
	t.urgent = urgent
	q := c.schedule.queueOf(t)
	q.Push(entry{at, t}) // heap.Push would allocate the entry
	heap.Fix(q, q.Len()-1)
	c.tickAtLocked(at)
}

// hurryLocked has a target probed as soon as possible.
func (c *Checker) hurryLocked(t *target, now instant) {
	switch {
	case t.position == 0:
		t.again = true
	case !t.reserved:
		c.enqueueLocked(t, min(now, c.schedule.next(t)), true)
	}
}

// alarmLocked has the other targets of a host probed at once if they passed their last probe before
// one stopped answering. It does this once in an interval.
func (c *Checker) alarmLocked(silent *target, since instant) {
	if since < silent.host.alarmAt.add(probe.DefaultInterval) {
		return
	}
	silent.host.alarmAt = since
	for t := range c.targets.siblings(silent) {
		if t.position > 0 && t.class == Passed && t.at < since {
			c.hurryLocked(t, since)
		}
	}
}

// tickAtLocked plans a tick, unless an earlier one is planned.
func (c *Checker) tickAtLocked(at instant) {
	s := &c.schedule
	if s.tickAt != 0 && s.tickAt <= at {
		return
	}
	s.tickAt = at
	c.timers.At(at.time(), func(now time.Time) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if s.tickAt == at {
			s.tickAt = 0
			c.tickLocked(instantOf(now))
		}
	})
}

// tickLocked starts the probes that are due, unless the switch has turned checks off.
func (c *Checker) tickLocked(now instant) {
	if !c.switches().HealthCheckEnabled {
		c.arrivals.add(slices.Collect(maps.Keys(c.starting))...) // their start ends without a probe
		c.tickAtLocked(now.add(time.Second))
		return
	}
	c.schedule.now = max(c.schedule.now, now)
	c.schedule.endIdle(idleDecay)
	c.dispatchLocked()
}

// dispatchLocked plans the next tick, and starts one more worker if a probe is due. Only one
// starts at a time, so their number grows only while probes wait for the network.
func (c *Checker) dispatchLocked() {
	s := &c.schedule
	first := s.first()
	if first.target == nil || !c.running {
		return
	}
	c.tickAtLocked(max(first.at, s.now+1))
	switch last := len(s.idle) - 1; {
	case first.at > s.now || s.starting:
	case last >= 0:
		s.idle[last] <- struct{}{} // has room
		s.starting, s.idle = true, s.idle[:last]
	case s.workers < c.cfg.InFlight:
		s.starting = true
		s.workers++
		c.wg.Go(c.work)
	}
}

// endIdle ends one of every so many idle workers, those that have waited longest.
func (s *schedule) endIdle(every int) {
	count := len(s.idle) / every
	for _, wakeCh := range s.idle[:count] {
		close(wakeCh)
	}
	s.workers, s.idle = s.workers-count, slices.Delete(s.idle, 0, count)
}

// work probes targets until none is due, and again each time that it is woken.
func (c *Checker) work() {
	wakeCh := make(chan struct{}, 1)
	for woken := true; woken; _, woken = <-wakeCh {
		for r, ok := c.take(wakeCh, true); ok; r, ok = c.take(wakeCh, false) {
			c.run(&r)
		}
	}
}

// take begins the round of a target that is due. After false the worker must wait for wakeCh.
func (c *Checker) take(wakeCh chan struct{}, first bool) (round, bool) {
	c.pacer.wait() // so that no more workers start than the processor can run
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.dispatchLocked()
	s := &c.schedule
	s.starting = s.starting && !first
	for e := s.first(); c.running && e.target != nil && e.at <= s.now; e = s.first() {
		t := e.target
		if slot, waits := t.reserveSlot(s.now); waits {
			c.enqueueLocked(t, slot, t.urgent)
			continue
		}
		s.remove(t)
		r := c.beginLocked(t, e.at)
		t.reserved = false
		return r, true
	}
	if c.running && c.targets.Len() > 0 {
		s.idle = append(s.idle, wakeCh)
	} else {
		s.workers--
		close(wakeCh)
	}
	return round{}, false
}

// reserveSlot returns the time of a probe that must wait for its turn at its host; see [unknownSpacing].
func (t *target) reserveSlot(now instant) (slot instant, waits bool) {
	free := &t.host.free
	if t.starting {
		free = &t.host.startFree
	}
	hostIsIdle := t.starting && *free <= now
	if t.known || t.reserved || hostIsIdle {
		return 0, false
	}
	slot = max(now, *free)
	*free = slot.add(unknownSpacing)
	t.reserved = true
	return slot, true
}

// reschedule plans the probe after a round. The delay counts from the beginning of the round.
func (c *Checker) reschedule(r *round, delay time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, shortest := r.target, c.shortestLocked()
	if shortest > max(r.rules.silent, r.rules.interval) {
		c.lateTill = present().add(2 * shortest) // the next round of the target comes sooner
	}
	switch {
	case len(t.uses) == 0:
	case t.again:
		t.again = false
		c.enqueueLocked(t, r.began, true)
	case t.judge.pending(r.rules) && t.event != frozen: // frozen targets could keep all workers busy
		c.enqueueLocked(t, t.host.together(r.began, delay), true)
	default:
		c.enqueueLocked(t, t.host.together(r.began, max(delay, shortest)), false)
	}
}

var errRate = errors.New("more targets than check-rate allows")

// reportRate reports whether the rate lengthens the interval of any target.
func (c *Checker) reportRate() {
	c.mu.Lock()
	lateTill, targets, interval := c.lateTill, c.targets.Len(), c.shortestLocked()
	c.mu.Unlock()
	var err error
	if lateTill != 0 && present() < lateTill {
		err = errRate
	}
	problem.ChecksLate.Set(c.log, problem.Self(), err, "targets", targets, "interval", interval)
}

// shortestLocked returns the time between two probes of a target with which all together keep to the rate.
func (c *Checker) shortestLocked() time.Duration {
	return time.Duration(c.targets.Len()) * time.Second / time.Duration(c.cfg.Rate)
}

// together returns the time of a target's next probe. It prefers that of the host's other targets:
// a dead host is then noticed for all at once, and clients get one push.
func (h *host) together(now instant, delay time.Duration) instant {
	if wait := h.next.sub(now); wait <= delay/2 || wait >= delay*3/2 {
		h.next = now.add(time.Duration(float64(delay) * (0.9 + rand.Float64()/5))) //nolint:gosec // no secret
	}
	return h.next
}
