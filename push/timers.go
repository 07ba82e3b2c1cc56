package push

// timerKind says what happens when a timer expires.
type timerKind uint8

const (
	firstDue     timerKind = iota // the delay of the first push has passed
	postponedDue                  // a withheld list, or the repeat of a push that overtook an answer, is due
	windowOpen                    // a change no longer waits for a slow client
	ackTimeout                    // the client had its time to acknowledge a push
	retryDue                      // the backoff of a push has passed
	answerStored                  // a client that datagrams do not reach had its time to store an answer
)

// timer is a future event of a subscription. Timers are never stopped: one that is out of date has no effect.
type timer struct {
	kind timerKind
	x    *subscription
	seq  uint64 // the push, for ackTimeout and retryDue
}

// expire handles the event.
func (t timer) expire() {
	x, s := t.x, t.x.subscriber
	if t.kind == ackTimeout {
		s.fail(t.seq, timedOut)
		return
	}
	send := false
	s.mu.Lock()
	switch t.kind { //nolint:exhaustive // ackTimeout takes the lock itself
	case firstDue:
		send = x.delivery.start()
	case postponedDue:
		send = true
	case windowOpen:
		send = !x.delivery.windowFull(s.engine.now(), s.policy.Spacing)
	case retryDue:
		send = x.delivery.retry(t.seq)
	case answerStored:
		x.evidence.assumeStored(s.engine.now())
		x.view.topic.signalProgress()
	}
	s.mu.Unlock()
	if send {
		s.enqueue(x)
	}
}
