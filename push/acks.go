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
	// Even the acknowledgement of a replaced push shows which list the client has. Only that of the last push
	// completes the delivery.
	if x != nil {
		x.evidence.acknowledged(p.list, now, s.reports)
		s.lastAck = e.started.Add(now)
		s.releaseLocked(x)
		x.view.topic.signalProgress()
	}
	if !last {
		s.mu.Unlock()
		s.debug("late or unknown acknowledgement", seq, nil)
		return
	}
	d := &x.delivery
	d.acknowledge()
	s.reachable = true
	repeat := x.evidence.resolveAnswer(d.sentMs, d.sentAt, s.reports)
	if repeat {
		d.repeat()
		e.schedule.after(e.cfg.First, timer{kind: postponedDue, x: x})
	}
	took, changeWaits := now-d.sentAt, d.changed != 0 && !d.windowFull(now, s.policy.Spacing)
	s.mu.Unlock()
	if changeWaits { // a full window may have kept it out of the queue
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
//
// A lost push and a lost acknowledgement look the same here. The client may have the list or not, so the evidence
// keeps it as unconfirmed, next to the confirmed one. The retry carries the newest list, and its acknowledgement rules
// out the older ones. Over gRPC the retries have no limit. Over UDP the push is given up after [Policy].Sends, and
// the client catches up with its next query or the next change.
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
	s.reachable = s.reachable && retry
	s.mu.Unlock()
	s.debug(string(why), seq, p.x)
	e := s.engine
	// A push with unlimited retries is never given up, so each of its failures is reported.
	if !retry || !s.policy.limitsSends() {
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
