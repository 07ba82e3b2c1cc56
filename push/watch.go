package push

import (
	"maps"
	"slices"
	"sync"

	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// Pattern selects services of one namespace. In Group and Name, * stands for any text.
type Pattern struct{ Namespace, Group, Name string }

// Matches reports whether the pattern selects the service.
func (p Pattern) Matches(svc naming.ServiceKey) bool {
	return p.Namespace == svc.Namespace && naming.Matches(p.Group, svc.Group) && naming.Matches(p.Name, svc.Name)
}

// Change says that a service appeared or disappeared. A service exists while it has an
// instance.
type Change struct {
	Service naming.ServiceKey
	Exists  bool
}

// Watch reports which services match a pattern. Its methods are safe for concurrent use.
type Watch struct {
	engine  *Engine
	pattern Pattern
	limit   int
	wake    func()

	mu       sync.Mutex
	reported map[naming.ServiceKey]struct{} // services that exist according to Next; nil while Engine.Watch reads
	changed  map[naming.ServiceKey]bool     // services that may differ from reported, and whether they exist
}

// Watch watches all services that match a pattern. The first call of [Watch.Next] returns
// how they differ from the known ones, which may be nil. wake is called when there are
// further changes: it must not block, and may be called from any goroutine. At most limit
// services are reported as existing at a time; 0 means no limit. found is the number of
// services that match now.
func (e *Engine) Watch(p Pattern, known []naming.ServiceKey, limit int, wake func()) (w *Watch, found int) {
	w = &Watch{engine: e, pattern: p, limit: limit, wake: wake, changed: make(map[naming.ServiceKey]bool)}
	e.mu.Lock()
	if e.watches[p] == nil {
		e.watches[p] = make(map[*Watch]struct{})
	}
	e.watches[p][w] = struct{}{}
	e.mu.Unlock()

	services := e.source.Search(naming.Search{Namespace: p.Namespace, NotEmpty: true})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reported = make(map[naming.ServiceKey]struct{}, len(known))
	add := func(svc naming.ServiceKey, exists bool) {
		if _, ok := w.changed[svc]; !ok { // else the dispatcher has read it meanwhile
			w.changed[svc] = exists
		}
	}
	for _, svc := range services {
		if p.Matches(svc) {
			found++
			add(svc, true)
		}
	}
	for _, svc := range known {
		if p.Matches(svc) {
			w.reported[svc] = struct{}{}
			add(svc, false)
		}
	}
	return w, found
}

// Next returns what changed since the last call: the services that appeared, then those
// that disappeared, both sorted. It does not block.
func (w *Watch) Next() []Change {
	w.mu.Lock()
	defer w.mu.Unlock()
	var appeared, disappeared []Change
	for svc, exists := range w.changed {
		switch _, reported := w.reported[svc]; {
		case reported == exists:
		case exists:
			appeared = append(appeared, Change{svc, true})
		default:
			disappeared = append(disappeared, Change{svc, false})
			compactmap.Delete(&w.reported, svc)
		}
	}
	clear(w.changed)
	byService := func(a, b Change) int { return a.Service.Compare(b.Service) }
	slices.SortFunc(appeared, byService)
	slices.SortFunc(disappeared, byService)
	if w.limit > 0 {
		appeared = appeared[:min(len(appeared), max(0, w.limit-len(w.reported)))]
	}
	for _, c := range appeared {
		w.reported[c.Service] = struct{}{}
	}
	return append(appeared, disappeared...)
}

// Reported reports whether the service exists according to the last change that Next
// returned for it.
func (w *Watch) Reported(svc naming.ServiceKey) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, ok := w.reported[svc]
	return ok
}

// Close ends the watch.
func (w *Watch) Close() {
	e := w.engine
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.watches[w.pattern], w)
	if len(e.watches[w.pattern]) == 0 {
		delete(e.watches, w.pattern)
	}
}

// set records the state of a service that matches the pattern.
func (w *Watch) set(svc naming.ServiceKey, exists bool) {
	w.mu.Lock()
	_, reported := w.reported[svc]
	differs := reported != exists || w.reported == nil
	if differs {
		w.changed[svc] = exists
	} else {
		delete(w.changed, svc)
	}
	w.mu.Unlock()
	if differs {
		w.wake()
	}
}

// Patterns returns the number of different patterns that are watched.
func (e *Engine) Patterns() int {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return len(e.watches)
}

// checkWatches reads a service that changed, for the watches that select it. Only the
// dispatcher calls it, so an old state never replaces a newer one.
func (e *Engine) checkWatches(svc naming.ServiceKey) {
	var selecting []*Watch
	e.mu.RLock()
	for p, watches := range e.watches {
		if p.Matches(svc) {
			selecting = slices.AppendSeq(selecting, maps.Keys(watches))
		}
	}
	e.mu.RUnlock()
	if len(selecting) == 0 {
		return
	}
	exists := e.source.Populated(svc)
	for _, w := range selecting {
		w.set(svc, exists)
	}
}
