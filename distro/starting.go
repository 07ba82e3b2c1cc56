package distro

import (
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// ListenStarting adds a receiver of the instances that this node must probe because they are starting; call it before
// Start. fn must not block or call the store.
func (s *Store) ListenStarting(fn func(naming.ServiceKey, naming.InstanceKey)) {
	s.startListeners = append(s.startListeners, fn)
}

func (s *Store) announceStart(svc naming.ServiceKey, k naming.InstanceKey) {
	for _, fn := range s.startListeners {
		fn(svc, k)
	}
}

// Starting is [replica.Core.Starting].
func (s *Store) Starting(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Registration, naming.Life) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Starting(svc, k)
}

// Admit is [replica.Core.Admit]. It does nothing unless the store runs.
func (s *Store) Admit(svc naming.ServiceKey, k naming.InstanceKey, began naming.Stamp, cause consistency.Cause) {
	_ = s.write(s.ctx, func(now time.Time) { s.core.Admit(now, svc, k, began, cause) })
}
