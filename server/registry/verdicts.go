package registry

import (
	"sync"
	"time"

	"rollcall/naming"
)

// verdictDelay is the shortest time between two pushes of a service for verdicts of health checks.
const verdictDelay = 500 * time.Millisecond

// recentVerdicts has the services with a push for a verdict within verdictDelay.
type recentVerdicts struct {
	mu   sync.Mutex
	more map[naming.ServiceKey]bool // true: further verdicts wait
}

// notifyVerdict reports the first verdict of a service to the push engine at once, and merges
// those that follow. A dead host causes one verdict for each of its instances.
func (r *Registry) notifyVerdict(svc naming.ServiceKey) {
	v := &r.verdicts
	v.mu.Lock()
	_, recent := v.more[svc]
	v.more[svc] = recent
	v.mu.Unlock()
	if recent {
		return
	}
	r.engine.Notify(svc)
	r.clients.At(time.Now().Add(verdictDelay), func(time.Time) {
		v.mu.Lock()
		more := v.more[svc]
		delete(v.more, svc)
		v.mu.Unlock()
		if more {
			r.notifyVerdict(svc)
		}
	})
}
