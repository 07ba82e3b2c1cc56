package push

import (
	"container/heap"
	"sync"
	"time"

	"rollcall/naming"
)

// coalescer merges the changes of a service. It flushes the first change of a quiet
// service at once, and later ones when the service is quiet again or Config.Max after the
// first of them.
type coalescer struct {
	last    time.Time // last change or flush
	first   time.Time // first pending change
	pending bool
	due     time.Time // position in the heap
}

// changed records a change. The caller must flush the service if atOnce is true, and
// schedule a flush if planned is true.
func (c *coalescer) changed(cfg Config, now time.Time) (atOnce, planned bool) {
	quiet := now.Sub(c.last) >= cfg.Quiet
	c.last = now
	switch {
	case c.pending:
		return false, false
	case quiet:
		return true, false
	}
	c.pending, c.first = true, now
	c.due = c.flushAt(cfg)
	return false, true
}

// flushAt returns the time to flush pending changes if no further ones arrive.
func (c *coalescer) flushAt(cfg Config) time.Time {
	quiet, latest := c.last.Add(cfg.Quiet), c.first.Add(cfg.Max)
	if quiet.Before(latest) {
		return quiet
	}
	return latest
}

// schedule holds the dispatcher's tasks and their times.
type schedule struct {
	signal chan struct{} // capacity 1; wakes the dispatcher for a new task

	mu       sync.Mutex
	atOnce   []*topic
	merge    mergeHeap
	checks   map[naming.ServiceKey]struct{} // services that changed, for watches
	timeouts map[time.Duration]*fifo        // by their delay
}

func (s *schedule) changed(t *topic, cfg Config, now time.Time) {
	s.mu.Lock()
	atOnce, planned := t.coalesce.changed(cfg, now)
	if atOnce {
		s.atOnce = append(s.atOnce, t)
	}
	if planned {
		heap.Push(&s.merge, t)
	}
	s.mu.Unlock()
	if atOnce || planned {
		s.wake()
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

// after schedules a timeout of a subscription, see Engine.timeout.
func (s *schedule) after(delay time.Duration, x *subscription, seq uint64) {
	s.mu.Lock()
	q := s.timeouts[delay]
	if q == nil {
		q = new(fifo)
		s.timeouts[delay] = q
	}
	first := q.push(entry{time.Now().Add(delay), x, seq})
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
	flush    []*topic
	checks   map[naming.ServiceKey]struct{}
	timeouts []entry
	next     time.Time // when more tasks are due; zero: none
}

// take removes and returns the tasks that are due.
func (s *schedule) take(cfg Config, now time.Time) (w tasks) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.flush, s.atOnce = s.atOnce, nil
	w.checks, s.checks = s.checks, nil
	for len(s.merge) > 0 && !s.merge[0].coalesce.due.After(now) {
		t := s.merge[0]
		if at := t.coalesce.flushAt(cfg); at.After(now) { // changed again meanwhile
			t.coalesce.due = at
			heap.Fix(&s.merge, 0)
			continue
		}
		heap.Pop(&s.merge)
		t.coalesce.pending, t.coalesce.last = false, now
		w.flush = append(w.flush, t)
	}
	if len(s.merge) > 0 {
		w.next = s.merge[0].coalesce.due
	}
	for _, q := range s.timeouts {
		w.timeouts = append(w.timeouts, q.take(now, &w.next)...)
	}
	return w
}

// dispatch is the dispatcher goroutine: it runs the tasks that are due.
func (e *Engine) dispatch() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		w := e.schedule.take(e.cfg, time.Now())
		for _, t := range w.flush {
			e.flush(t)
		}
		for svc := range w.checks {
			e.checkWatches(svc)
		}
		for _, t := range w.timeouts {
			e.timeout(t.x, t.seq)
		}
		wait := time.Hour
		if !w.next.IsZero() {
			wait = time.Until(w.next)
		}
		timer.Reset(wait)
		select {
		case <-e.done:
			return
		case <-e.schedule.signal:
		case <-timer.C:
		}
	}
}

// entry is a timeout of a subscription.
type entry struct {
	at  time.Time
	x   *subscription
	seq uint64
}

// fifo holds entries with the same delay, and so in order of time.
type fifo struct {
	entries []entry
	head    int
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

// mergeHeap orders services with pending changes by the time of their flush.
type mergeHeap []*topic

func (h mergeHeap) Len() int           { return len(h) }
func (h mergeHeap) Less(i, j int) bool { return h[i].coalesce.due.Before(h[j].coalesce.due) }
func (h mergeHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *mergeHeap) Push(x any)        { *h = append(*h, x.(*topic)) }
func (h *mergeHeap) Pop() any {
	old := *h
	t := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return t
}
