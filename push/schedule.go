package push

import (
	"container/heap"
	"context"
	"sync"
	"time"

	"rollcall/naming"
)

// pacing is the state of a topic in the schedule.
type pacing struct {
	changed time.Time // of the oldest change that waits for a fan-out; zero: none
	running bool      // a fan-out is in progress
	budget  budget
}

// schedule holds the dispatcher's tasks and their times.
type schedule struct {
	signal chan struct{} // capacity 1; wakes the dispatcher for a new task

	mu       sync.Mutex
	merge    mergeHeap                      // topics that have changed and have no fan-out in progress
	checks   map[naming.ServiceKey]struct{} // services that changed, for watches
	timeouts map[time.Duration]*fifo        // by their delay
}

// changed schedules a fan-out, unless one is waiting already.
func (s *schedule) changed(t *topic, now time.Time) {
	s.mu.Lock()
	first := t.pacing.changed.IsZero()
	if first {
		t.pacing.changed = now
		if !t.pacing.running {
			heap.Push(&s.merge, t)
		}
	}
	s.mu.Unlock()
	if first {
		s.wake()
	}
}

// finish ends a fan-out, and schedules the next one if the service has changed meanwhile.
func (s *schedule) finish(f *fanOut, limit time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := &f.topic.pacing
	p.running = false
	p.budget.spend(f.began, min(f.rest, limit))
	if !p.changed.IsZero() {
		heap.Push(&s.merge, f.topic)
	}
}

func (s *schedule) check(svc naming.ServiceKey) {
	s.mu.Lock()
	if s.checks == nil {
		s.checks = make(map[naming.ServiceKey]struct{})
	}
	s.checks[svc] = struct{}{}
	s.mu.Unlock()
	s.wake()
}

// after schedules a timer.
func (s *schedule) after(delay time.Duration, t timer) {
	s.mu.Lock()
	q := s.timeouts[delay]
	if q == nil {
		q = new(fifo)
		s.timeouts[delay] = q
	}
	first := q.push(entry{time.Now().Add(delay), t})
	s.mu.Unlock()
	if first {
		s.wake()
	}
}

func (s *schedule) wake() {
	select {
	case s.signal <- struct{}{}:
	default:
	}
}

// tasks are the tasks that are due.
type tasks struct {
	fanOuts  []*fanOut
	checks   map[naming.ServiceKey]struct{}
	timeouts []entry
	next     time.Time // when more tasks are due; zero: none
}

// timeoutSteps limits how often the timeouts with one delay wake the dispatcher within that delay. The pushes
// of a fan-out expire microseconds apart, and nearly all have been acknowledged.
const timeoutSteps = 100

// take removes and returns the tasks that are due.
func (s *schedule) take(now time.Time) (w tasks) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.checks, s.checks = s.checks, nil
	for len(s.merge) > 0 && !s.merge.due(0).After(now) {
		t := heap.Pop(&s.merge).(*topic)
		w.fanOuts = append(w.fanOuts, &fanOut{topic: t, changed: t.pacing.changed})
		t.pacing.changed, t.pacing.running = time.Time{}, true
	}
	if len(s.merge) > 0 {
		w.next = s.merge.due(0)
	}
	for delay, q := range s.timeouts {
		var next time.Time
		due := q.take(now, &next)
		w.timeouts = append(w.timeouts, due...)
		if len(due) > 0 {
			q.restUntil = now.Add(delay / timeoutSteps)
		}
		if next.IsZero() {
			continue
		}
		if wakeAt := later(next, q.restUntil); w.next.IsZero() || wakeAt.Before(w.next) {
			w.next = wakeAt
		}
	}
	return w
}

// Run is the dispatcher: it runs the tasks that are due until ctx ends, and then drops pending changes.
func (e *Engine) Run(ctx context.Context) {
	alarm := time.NewTimer(time.Hour)
	defer alarm.Stop()
	var (
		running []*fanOut     // in the order of their next turns
		queued  time.Duration // cost since the last yield
		node    budget        // of all services together
	)
	for {
		now := time.Now()
		w := e.schedule.take(now)
		running = append(running, w.fanOuts...)
		for svc := range w.checks {
			e.watches.Check(svc, e.source.Populated)
		}
		for _, t := range w.timeouts {
			t.expire()
		}
		if len(running) > 0 && !node.next().After(now) {
			f := running[0]
			running[0], running = nil, running[1:]
			cost := e.turn(f, now)
			node.spend(now, min(time.Duration(float64(cost)/e.cores), burst)) // one huge list must not stall other services
			queued += cost
			if queued >= turnCost {
				queued = 0
				e.pace()
			}
			if len(f.todo) > 0 {
				running = append(running, f)
			} else {
				e.schedule.finish(f, maxRest)
			}
			e.schedule.wake() // w.next is out of date
		}
		wait := time.Hour
		if !w.next.IsZero() {
			wait = time.Until(w.next)
		}
		if len(running) > 0 {
			wait = min(wait, time.Until(node.next()))
		}
		alarm.Reset(wait)
		select {
		case <-ctx.Done():
			return
		case <-e.schedule.signal:
		case <-alarm.C:
		}
	}
}

// entry is a timer with its expiry.
type entry struct {
	at time.Time
	timer
}

// fifo holds entries with the same delay, and so in order of time.
type fifo struct {
	entries   []entry
	head      int
	restUntil time.Time // see timeoutSteps
}

// push adds an entry and reports whether the queue was empty.
func (q *fifo) push(e entry) (first bool) {
	first = q.head == len(q.entries)
	if q.head > 1024 && q.head > len(q.entries)/2 {
		q.entries = append(q.entries[:0], q.entries[q.head:]...)
		q.head = 0
	}
	q.entries = append(q.entries, e)
	return first
}

// take removes and returns the entries that are due. It lowers next to the time of the
// next entry.
func (q *fifo) take(now time.Time, next *time.Time) (due []entry) {
	for q.head < len(q.entries) && !q.entries[q.head].at.After(now) {
		due = append(due, q.entries[q.head])
		q.entries[q.head] = entry{}
		q.head++
	}
	if q.head == len(q.entries) {
		q.entries, q.head = q.entries[:0], 0
	} else if at := q.entries[q.head].at; next.IsZero() || at.Before(*next) {
		*next = at
	}
	return due
}

// mergeHeap orders services with pending changes by the time of their next fan-out.
type mergeHeap []*topic

func (h mergeHeap) due(i int) time.Time { return h[i].pacing.budget.next() }

func (h mergeHeap) Len() int           { return len(h) }
func (h mergeHeap) Less(i, j int) bool { return h.due(i).Before(h.due(j)) }
func (h mergeHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *mergeHeap) Push(x any)        { *h = append(*h, x.(*topic)) }
func (h *mergeHeap) Pop() any {
	old := *h
	t := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return t
}
