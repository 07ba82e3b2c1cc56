package presence

import (
	"sync"
	"time"

	"rollcall/naming"
)

type instanceKey struct {
	service  naming.ServiceKey
	instance naming.InstanceKey
}

// recentlyLost remembers instances that were lost or replaced a moment ago, so that an
// operator can take an instance out of traffic while it restarts. Instances that were
// deregistered are not remembered.
type recentlyLost struct {
	mu    sync.Mutex
	byKey map[instanceKey]*naming.Instance
}

// maxRecent bounds recentlyLost; further losses are not remembered.
const maxRecent = 1 << 16

// Lost remembers the instances of before that after does not have.
func (t *Tracker) Lost(svc naming.ServiceKey, before, after []*naming.Instance) {
	if len(before) == 0 {
		return
	}
	has := make(map[naming.InstanceKey]bool, len(after))
	for _, i := range after {
		has[i.Key()] = true
	}
	for _, i := range before {
		if k := (instanceKey{svc, i.Key()}); !has[i.Key()] && t.recent.add(k, i) {
			t.timers.At(time.Now().Add(t.cfg.Remember), func(time.Time) { t.recent.remove(k, i) })
		}
	}
}

// RecentlyLost returns an instance that was lost within Config.Remember, else nil.
func (t *Tracker) RecentlyLost(svc naming.ServiceKey, k naming.InstanceKey) *naming.Instance {
	t.recent.mu.Lock()
	defer t.recent.mu.Unlock()
	return t.recent.byKey[instanceKey{svc, k}]
}

func (r *recentlyLost) add(k instanceKey, i *naming.Instance) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.byKey) >= maxRecent {
		return false
	}
	r.byKey[k] = i
	return true
}

// remove forgets an instance unless it was lost again since.
func (r *recentlyLost) remove(k instanceKey, i *naming.Instance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byKey[k] == i {
		delete(r.byKey, k)
	}
}

func (r *recentlyLost) forget(svc naming.ServiceKey, gone []*naming.Instance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, i := range gone {
		delete(r.byKey, instanceKey{svc, i.Key()})
	}
}
