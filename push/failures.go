package push

import (
	"time"

	"rollcall/naming"
)

// Failure says that a subscriber may lack the newest list of a service.
type Failure struct {
	Service naming.ServiceKey
	Client  Client
	Dropped bool // the subscription has ended
	Denied  bool // the client may no longer read the service. Without either, a push was refused or not acknowledged
}

// ListenFailures adds a receiver of failures; call it before Run. fn must not block.
func (e *Engine) ListenFailures(fn func(Failure)) { e.failures = append(e.failures, fn) }

func (e *Engine) report(x *subscription, f Failure) {
	f.Service, f.Client = x.view.topic.key, x.subscriber.client
	for _, fn := range e.failures {
		fn(f)
	}
}

// Drop closes a subscriber that has not asked for it, and reports each subscription as a [Failure]. heard is
// the time of its last request.
func (s *Subscriber) Drop(heard time.Time) {
	var all []*subscription
	s.mu.Lock()
	for _, x := range s.subscriptions {
		all = append(all, x)
	}
	s.mu.Unlock()
	// The client has been lost since its last request.
	s.Leave(Departure{Heard: heard, ReturnsWithin: max(s.engine.cfg.Grace-time.Since(heard), time.Nanosecond)})
	for _, x := range all {
		s.engine.report(x, Failure{Dropped: true})
	}
}
