package distro

import (
	"time"

	"rollcall/consistency"
)

// NewTargets is [replica.Core.NewTargets].
func (s *Store) NewTargets() []consistency.ProbeTarget {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.NewTargets()
}

// NeedsProbe is [replica.Core.NeedsProbe].
func (s *Store) NeedsProbe(t consistency.ProbeTarget) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.NeedsProbe(t)
}

// Unconfirmed is [replica.Core.Unconfirmed].
func (s *Store) Unconfirmed() []consistency.ProbeTarget {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Unconfirmed()
}

// Probed is [replica.Core.Probed].
func (s *Store) Probed(t consistency.ProbeTarget, reachable bool) {
	s.do(func(now time.Time) { s.core.Probed(now, t, reachable) })
}
