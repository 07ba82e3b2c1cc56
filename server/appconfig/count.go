package appconfig

import "maps"

// Counts returns the number of configurations in each namespace that has some. It visits no configuration.
func (s *Store) Counts() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.counts)
}

// countLocked adds delta to the count of an entry's namespace, if the entry has content.
func (s *Store) countLocked(e *entry, delta int) {
	if !e.stored || e.sum == (sum{}) {
		return
	}
	if s.counts[e.key.Namespace] += delta; s.counts[e.key.Namespace] == 0 {
		delete(s.counts, e.key.Namespace)
	}
}
