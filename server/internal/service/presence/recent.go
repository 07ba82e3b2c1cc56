package presence

import (
	"sync"
	"unique"

	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

type instanceKey struct {
	service  unique.Handle[naming.ServiceKey] // each lost instance has two of these keys: in the map, and in its timer
	instance naming.InstanceKey
}

func keyOf(svc naming.ServiceKey, k naming.InstanceKey) instanceKey {
	return instanceKey{unique.Make(svc), k}
}

// recentlyLost remembers instances that were lost or replaced a moment ago, so that an
// operator can take an instance out of traffic while it restarts. Instances that were
// deregistered are not remembered.
type recentlyLost struct {
	mu    sync.Mutex
	byKey map[instanceKey]*naming.Registration
}

// maxRecent bounds recentlyLost; further instances are not remembered.
const maxRecent = 1 << 16

// RecentlyLost returns an instance that was lost within Config.Remember, else nil.
func (t *Tracker) RecentlyLost(svc naming.ServiceKey, k naming.InstanceKey) *naming.Registration {
	t.recent.mu.Lock()
	defer t.recent.mu.Unlock()
	return t.recent.byKey[keyOf(svc, k)]
}

func (r *recentlyLost) add(k instanceKey, i *naming.Registration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.byKey) >= maxRecent {
		return false
	}
	r.byKey[k] = i
	return true
}

// remove forgets an instance unless it was lost again since.
func (r *recentlyLost) remove(k instanceKey, i *naming.Registration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byKey[k] == i {
		compactmap.Delete(&r.byKey, k)
	}
}

func (r *recentlyLost) forget(k instanceKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	compactmap.Delete(&r.byKey, k)
}

// AllRecentlyLost returns the results of [Tracker.RecentlyLost] in the services that fit. fits runs
// under a lock: it must not call the tracker.
func (t *Tracker) AllRecentlyLost(fits func(naming.ServiceKey) bool) map[naming.ServiceKey][]*naming.Registration {
	t.recent.mu.Lock()
	defer t.recent.mu.Unlock()
	all := make(map[naming.ServiceKey][]*naming.Registration)
	for k, i := range t.recent.byKey {
		if svc := k.service.Value(); fits(svc) {
			all[svc] = append(all[svc], i)
		}
	}
	return all
}
