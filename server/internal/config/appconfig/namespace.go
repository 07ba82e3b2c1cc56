package appconfig

// HasUsed reports whether a namespace has a configuration, a gray release, or the history of a removed one.
func (s *Store) HasUsed(namespace string) bool {
	s.catchUp()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listed.counts[namespace]+s.released.counts[namespace]+s.removed.counts[namespace] > 0 {
		return true
	}
	for name := range s.sealed {
		if keyOf(name).Namespace == namespace {
			return true
		}
	}
	return false
}
