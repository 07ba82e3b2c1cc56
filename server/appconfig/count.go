package appconfig

// Counts returns the number of configurations in each namespace that has some. It decodes none.
func (s *Store) Counts() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make(map[string]int)
	for k, e := range s.entries {
		if e.stored && e.sum != (sum{}) {
			out[k.Namespace]++
		}
	}
	return out
}
