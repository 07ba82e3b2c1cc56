package watch

// Dismiss prepares the end of a connection whose client would listen again only to the configurations that it takes
// for changed. It notifies the client of all others too. named are those of the client's latest listen request, which
// the caller refuses, or nil. done is true if that request lacks no configuration.
func (w *Watcher) Dismiss(named []Known) (done bool) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	w.leaving, done = true, true
	isNamed := make(map[*entry]bool, len(named))
	for _, k := range named {
		isNamed[w.table.entries[k.Key]] = true
	}
	for e, x := range w.watches {
		if isNamed[e] || !x.allowed || x.state == withheld {
			continue
		}
		done = false
		if x.state == silent || x.state == acked {
			x.enqueue()
		}
	}
	return done
}
