package distro

import (
	"time"

	"rollcall/internal/problem"
)

// loading is the state of a node that has not served clients yet.
type loading struct {
	over  bool
	since time.Time // it has waited for its peers; zero: it does not wait
}

// updateLoadedLocked decides whether a starting node has the data of its peers. One that starts behind a partition has
// no peers, and so all their data. It must wait again when they appear, because a part of their changes can remove an
// instance whose new registration is still on its way.
func (s *Store) updateLoadedLocked() {
	if s.loading.over {
		return
	}
	switch {
	case s.core.Loaded() && s.core.SyncWithPeers():
		if !s.loaded.Swap(true) && s.cfg.Members != nil {
			services, instances := s.data.Counts()
			s.log.Info("data of the other nodes is complete",
				"peers", len(s.senders), "services", services, "instances", instances)
		}
		s.loading = loading{over: s.core.Serving()}
	case s.loading.since.IsZero():
		s.loaded.Store(false)
		s.loading.since = time.Now()
	case time.Since(s.loading.since) > loadTimeout:
		s.loaded.Store(true)
		s.loading.over = true
		problem.Passing(s.log, "data of the other nodes did not arrive in time; this node serves what it has",
			"timeout", loadTimeout)
	}
}
