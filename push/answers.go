package push

import (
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
