package distro

import (
	"time"

	"rollcall/distro/replica"
)

// NewTargets is [replica.Core.NewTargets].
func (s *Store) NewTargets() []replica.Target {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.NewTargets()
}

// NeedsProbe is [replica.Core.NeedsProbe].
func (s *Store) NeedsProbe(t replica.Target) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.NeedsProbe(t)
}

// Unconfirmed is [replica.Core.Unconfirmed].
func (s *Store) Unconfirmed() []replica.Target {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.core.Unconfirmed()
}

// Probed is [replica.Core.Probed].
func (s *Store) Probed(t replica.Target, reachable bool) {
	s.do(func(now time.Time) { s.core.Probed(now, t, reachable) })
}
