package push

import (
	"context"
	"time"

	"rollcall/naming"
)

// Answered records that the client gets a list as the answer to its own request. The client is current from then on,
// but [Progress].Holds also covers its previous list until it acknowledges a push or asks again. If datagrams do not
// reach the client, the answer counts after a second.
func (s *Subscriber) Answered(svc naming.ServiceKey, f naming.Filter, info *naming.ServiceInfo) {
	v := s.engine.find(svc, f)
	s.mu.Lock()
	defer s.mu.Unlock()
	x := s.subscriptions[v]
	if x == nil {
		return
	}
	now := s.engine.now()
	list := v.contentOf(info, now)
	x.delivery.answer(list.ms())
	x.evidence.answered(list, now, s.reports)
	s.lastAck = time.Now()
	v.topic.progressed()
	if x.evidence.confirmed != list && s.policy.Sends != 0 && !s.reached {
		s.engine.schedule.after(storeTime, timer{kind: answerStored, x: x})
	}
}

// PushFirst replaces [Subscriber.Answered] for a client that must get its lists from pushes alone. It sends the first
// push without the delay of [Config].First. [Progress].Holds covers the list of the answer, which the application may
// use, but only an acknowledgement makes the client current.
//
// The call blocks until the first acknowledgement, the end of the subscription or of ctx, or until wait has passed
// since the first call for the subscription.
func (s *Subscriber) PushFirst(
	ctx context.Context, svc naming.ServiceKey, f naming.Filter, answer *naming.ServiceInfo, wait time.Duration,
) {
	e := s.engine
	v := e.find(svc, f)
	s.mu.Lock()
	x := s.subscriptions[v]
	if x == nil {
		s.mu.Unlock()
		return
	}
	first := x.evidence.shown(v.contentOf(answer, e.now()))
	v.topic.progressed()
	if first && wait > 0 {
		if s.answers == nil {
			s.answers = make(map[*subscription]chan struct{})
		}
		s.answers[x] = make(chan struct{})
		e.schedule.after(wait, timer{kind: answerDue, x: x})
	}
	started, released := x.delivery.start(), s.answers[x]
	s.mu.Unlock()
	if started {
		s.enqueue(x)
	}
	if released != nil {
		select {
		case <-released:
		case <-ctx.Done():
		}
	}
}

// releaseLocked ends the wait of [Subscriber.PushFirst], if there is one.
func (s *Subscriber) releaseLocked(x *subscription) {
	released := s.answers[x]
	if released == nil {
		return
	}
	close(released)
	delete(s.answers, x)
	if len(s.answers) == 0 {
		s.answers = nil
	}
}
