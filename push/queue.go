package push

import (
	"cmp"
	"time"

	"rollcall/internal/problem"
	"rollcall/naming"
)

// offer queues a subscription if the list of its view differs from its last push, and reports
// whether that adds a push. changed is the time of the change since the engine was created.
func (s *Subscriber) offer(x *subscription, changed time.Duration) bool {
	s.mu.Lock()
	added := x.delivery.change(x.view.list.Load().ChangedMs, changed)
	full := added && x.delivery.windowFull(s.engine.now(), s.policy.Spacing)
	s.mu.Unlock()
	if full {
		s.engine.schedule.after(cmp.Or(s.policy.Spacing, maxRest), timer{kind: windowOpen, x: x}) // unless Ack queues it sooner
	} else if added {
		s.enqueue(x)
	}
	return added
}

// enqueue adds a subscription to the queue unless it is there already.
func (s *Subscriber) enqueue(x *subscription) {
	s.mu.Lock()
	if x.delivery.ended() || x.queued {
		s.mu.Unlock()
		return
	}
	x.queued = true
	s.queue = append(s.queue, x)
	if len(s.queue) > 1 {
		s.single[0] = nil // the queue has moved
	}
	s.mu.Unlock()
	s.wake()
}

// Next returns the next push; ok is false if there is none. The caller must send the push
// before it calls Next again.
func (s *Subscriber) Next() (p Push, ok bool) {
	e := s.engine
	s.mu.Lock()
	for len(s.queue) > 0 && !e.paused.Load() {
		x := s.dequeueLocked()
		if x.delivery.forced() { // no fan-out has read the list for this push
			s.mu.Unlock()
			x.view.read(e)
			s.mu.Lock()
		}
		info, now := x.view.list.Load(), e.now()
		changed, needed := x.delivery.take(info.ChangedMs)
		if !needed {
			continue
		}
		if e.source.Withholds(info) {
			e.schedule.after(e.cfg.Retry, timer{kind: postponedDue, x: x})
			continue
		}
		seq := s.sendLocked(x, info, now)
		s.mu.Unlock()

		s.metrics.sent.Inc()
		e.schedule.after(s.policy.Ack, timer{ackTimeout, x, seq})
		s.debug("push sent", seq, x)
		if changed != 0 {
			s.recordDelay(x, now-changed)
		}
		return Push{Seq: seq, Service: x.view.topic.key, Info: info}, true
	}
	s.mu.Unlock()
	return Push{}, false
}

// sendLocked records a push and returns its sequence number.
func (s *Subscriber) sendLocked(x *subscription, info *naming.ServiceInfo, now time.Duration) uint64 {
	seq, list := x.delivery.seq, x.view.contentOf(info, now)
	if !s.policy.SameSeq || !x.delivery.resends(list.ms()) {
		seq = s.nextSeqLocked(list)
	}
	x.delivery.send(seq, list.ms(), now)
	x.evidence.sent(list)
	s.sent[seq] = sentPush{x, list}
	return seq
}

// dequeueLocked removes the first subscription from the queue. An empty queue keeps room for one.
func (s *Subscriber) dequeueLocked() *subscription {
	x := s.queue[0]
	s.queue[0], x.queued = nil, false
	if len(s.queue) > 1 {
		s.queue = s.queue[1:]
	} else {
		s.queue = s.single[:0]
	}
	return x
}

// nextSeqLocked returns the sequence number of a new push, which is above all that the subscriber has received.
func (s *Subscriber) nextSeqLocked(c *content) uint64 {
	if !s.policy.SharedSeq {
		return s.engine.seq.Add(1)
	}
	// Reuse the number with which other subscribers got this list, unless this one has had it or a higher one.
	seq := c.seq.Load()
	for ; seq <= s.lastSeq; seq = c.seq.Load() {
		c.seq.CompareAndSwap(seq, s.engine.seq.Add(1))
	}
	s.lastSeq = seq
	return seq
}

// lateDelay is the time from a change to its push above which the engine reports it.
const lateDelay = 2 * maxRest

// recordDelay reports the time from a change to its push.
func (s *Subscriber) recordDelay(x *subscription, delay time.Duration) {
	e := s.engine
	s.metrics.delay.Observe(delay.Seconds())
	if delay > lateDelay {
		e.warn.Do(func() {
			k := x.view.topic.key
			problem.PushLate.Seen(e.log, problem.Self(), nil,
				"namespace", k.Namespace, "group", k.Group, "service", k.Name, "client", s.client.ID, "delay", delay)
		})
	}
}
