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
	v.topic.signalProgress()
	// A UDP client behind NAT or a firewall never acknowledges a push, so only time can confirm its answer before
	// it asks again.
	mayMissPushes := s.policy.limitsSends() && !s.reachable
	if mayMissPushes && x.evidence.confirmed != list {
		s.engine.schedule.after(storeTime, timer{kind: answerStored, x: x})
	}
}

// PushFirst replaces [Subscriber.Subscribe] and [Subscriber.Answered] for a client that must get its lists from pushes
// alone. It subscribes, calls read for the answer, and sends the first push without the delay of [Config].First.
// [Progress].Holds covers the answer, which the application may use, but only an acknowledgement makes the client
// current. If read fails, the subscription stays and gets the usual first push.
//
// The first answer of a subscription, and any concurrent one, is returned after the first acknowledgement. That wait
// also ends with the subscription or ctx, and after maxWait.
func (s *Subscriber) PushFirst(
	ctx context.Context, svc naming.ServiceKey, f naming.Filter, maxWait time.Duration,
	read func() (*naming.ServiceInfo, error),
) (*naming.ServiceInfo, error) {
	e := s.engine
	x, _ := s.add(svc, f)
	answer, err := read()
	if x == nil {
		return answer, err
	}
	if err != nil {
		e.schedule.after(e.cfg.First, timer{kind: firstDue, x: x})
		return nil, err
	}
	s.mu.Lock()
	first := x.evidence.recordShown(x.view.contentOf(answer, e.now()))
	x.view.topic.signalProgress()
	if first && maxWait > 0 && !x.delivery.ended() {
		if s.answers == nil {
			s.answers = make(map[*subscription]chan struct{})
		}
		s.answers[x] = make(chan struct{})
	}
	started, released := x.delivery.start(), s.answers[x]
	s.mu.Unlock()
	if started {
		s.enqueue(x)
	}
	if released != nil {
		s.awaitRelease(ctx, x, released, maxWait)
	}
	return answer, nil
}

// awaitRelease has its own timer, because one of the schedule would wake the dispatcher even after the release.
func (s *Subscriber) awaitRelease(ctx context.Context, x *subscription, released <-chan struct{}, limit time.Duration) {
	timeout := time.NewTimer(limit)
	defer timeout.Stop()
	select {
	case <-released:
		return
	case <-timeout.C:
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked(x)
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
