package push

// sentPush is a push without a result.
type sentPush struct {
	x    *subscription
	list *content
}

// Ack reports the client's answer to a push. It ignores answers to pushes that are unknown or
// answered. The answer to a push that a newer one has replaced counts only for [Progress].
func (s *Subscriber) Ack(seq uint64, ok bool) {
	if !ok {
		s.fail(seq, refused)
		return
	}
	e := s.engine
	s.mu.Lock()
	p, last := s.resolveLocked(seq)
	x, now := p.x, e.now()
	if x != nil {
		x.evidence.acknowledged(p.list, now, s.reports)
		s.lastAck = e.started.Add(now)
		s.releaseLocked(x)
		x.view.topic.progressed()
	}
	if !last {
		s.mu.Unlock()
		s.debug("late or unknown acknowledgement", seq, nil)
		return
	}
	d := &x.delivery
	d.acknowledge()
	s.reached = true
	repeat := x.evidence.resolveAnswer(d.sentMs, d.sentAt, s.reports)
	if repeat {
		d.repeat()
		e.schedule.after(e.cfg.First, timer{kind: postponedDue, x: x})
	}
	took, waiting := now-d.sentAt, d.changed != 0
	s.mu.Unlock()
	if waiting {
		s.enqueue(x)
	}
	s.debug("push acknowledged", seq, x)
	e.counts.note(true, took)
	s.metrics.acked.Inc()
	s.metrics.latency.Observe(took.Seconds())
}

// resolveLocked ends the wait for a push. p is zero if there was none. last is set unless the subscription has
// ended or has a newer push.
func (s *Subscriber) resolveLocked(seq uint64) (p sentPush, last bool) {
	p, ok := s.sent[seq]
	delete(s.sent, seq)
	return p, ok && p.x.delivery.awaits(seq)
}

// cause is the reason why a push has failed, as a log message.
type cause string

const (
	refused  cause = "push refused"
	timedOut cause = "push not acknowledged in time"
)

// fail counts a push as failed and schedules its retry, unless it has a result or was replaced.
func (s *Subscriber) fail(seq uint64, why cause) {
	s.mu.Lock()
	p, last := s.resolveLocked(seq)
	if !last {
		s.mu.Unlock()
		return
	}
	if why == refused {
		s.refusals++
	}
	retry := p.x.delivery.fail(s.policy.Sends)
	s.reached = s.reached && retry
	s.mu.Unlock()
	s.debug(string(why), seq, p.x)
	e := s.engine
	if !retry || s.policy.Sends == 0 {
		e.metrics.failed.WithLabelValues(s.policy.Transport).Inc()
		e.counts.note(false, 0)
		e.report(p.x, Failure{})
	}
	if retry {
		e.schedule.after(s.policy.Retry, timer{retryDue, p.x, seq})
	}
}

// Deny reports that a push was not sent, because the client may not read the service. That is no fault of the
// client. The push is offered again, since the permission may return.
func (s *Subscriber) Deny(seq uint64) {
	s.mu.Lock()
	p, last := s.resolveLocked(seq)
	if !last {
		s.mu.Unlock()
		return
	}
	first := p.x.delivery.deny()
	s.releaseLocked(p.x)
	s.mu.Unlock()
	if first {
		s.engine.report(p.x, Failure{Denied: true})
	}
	s.engine.schedule.after(s.engine.cfg.Retry, timer{retryDue, p.x, seq})
}
