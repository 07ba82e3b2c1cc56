package push

import (
	"math"
	"time"

	"rollcall/naming"
)

const (
	// storeTime is how long a client may take to store an answer.
	storeTime = time.Second
	// storedSeq takes the place of a sequence number in the timer of storeTime.
	storedSeq = math.MaxUint64
)

// answer is a list that a client got as the response to its own request. Nobody acknowledges a response, and the SDKs
// store it on another thread than pushes. So the client may not have it yet, or may store it after a newer push.
type answer struct {
	list      *content
	before    *content      // what the client had; nil: the subscription is new
	at        time.Duration // since the engine was created
	overtaken bool          // a newer push was acknowledged, and is repeated
}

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
	if x.answer == nil {
		x.answer = new(answer)
	}
	now := time.Since(s.engine.started)
	*x.answer = answer{list: v.contentOf(info, now), before: x.acked, at: now}
	s.confirmLocked(x, x.answer.list)
	if x.answer.before != x.answer.list && s.policy.Sends != 0 && !s.reached {
		s.engine.schedule.after(storeTime, x, storedSeq)
	}
}

// storedLocked assumes that the client has stored its answer, if that is older than storeTime.
func (s *Subscriber) storedLocked(x *subscription) {
	if a := x.answer; a != nil && time.Since(s.engine.started)-a.at >= storeTime {
		a.before = a.list
		x.view.topic.progressed()
	}
}

// settleLocked forgets the answer once the client has acknowledged a push that is not older. A newer push that has closely
// followed the answer is first repeated: the Java SDK could otherwise keep the answer until the service changes again.
func (s *Subscriber) settleLocked(x *subscription, acknowledged *content) {
	switch a := x.answer; {
	case a == nil || acknowledged.ms() < a.list.ms():
	case acknowledged.ms() == a.list.ms():
		x.answer = nil
	case acknowledged != x.sent: // the last push decides
	case a.overtaken || x.sentAt-a.at >= storeTime || s.reports:
		x.answer = nil
	default:
		a.before, a.overtaken, x.force = a.list, true, true
		s.engine.schedule.after(s.engine.cfg.First, x, 0)
	}
}
