package appconfig

import (
	"maps"
	"slices"

	"rollcall/naming"
)

// Withhold takes back a notice of Next that the client may not get. Next returns it again once the client
// may read the configuration.
func (w *Watcher) Withhold(k naming.ServiceKey) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if x := w.watches[w.store.entries[k]]; x != nil {
		w.store.withhold(x)
	}
}

// withhold suspends the notices of a watch. The caller holds the lock.
func (s *Store) withhold(x *watch) {
	delete(x.watcher.inFlight, x.seq)
	x.state = withheld
	s.withheld[x] = struct{}{}
	s.remindLater()
}

// release resumes the withheld watches whose clients have got the permission. SDKs do not ask again for
// minutes after a listen request has succeeded.
func (s *Store) release() {
	s.mu.Lock()
	all := slices.Collect(maps.Keys(s.withheld))
	s.mu.Unlock()
	all = slices.DeleteFunc(all, func(x *watch) bool { return !x.watcher.may(x.entry.key) })
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range all {
		if x.state == withheld && !x.watcher.closed {
			delete(s.withheld, x)
			x.state = silent
			s.unverified[x] = struct{}{}
		}
	}
}
