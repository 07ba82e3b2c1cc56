package push

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// Pattern selects services or configurations of one namespace. In Group and Name, * stands for any text.
type Pattern struct{ Namespace, Group, Name string }

// Matches reports whether the pattern selects a name.
func (p Pattern) Matches(k naming.ServiceKey) bool {
	return p.Namespace == k.Namespace && naming.Matches(p.Group, k.Group) && naming.Matches(p.Name, k.Name)
}

// Change says that a name appeared or disappeared.
type Change struct {
	Key    naming.ServiceKey
	Exists bool
}

// WatchRequest describes a new [Watch].
type WatchRequest struct {
	Pattern Pattern
	Known   []naming.ServiceKey // the first call of [Watch.Next] returns the difference to these
	// Wake is called when there are further changes. It must not block, and may be called from any goroutine.
	Wake        func()
	MaxMatches  int // names that are reported as existing at a time; 0: no limit
	MaxPatterns int // different patterns of all watches in the table
}

// ErrTooManyPatterns refuses a watch whose pattern would exceed [WatchRequest.MaxPatterns].
var ErrTooManyPatterns = errors.New("too many patterns are watched")

// Watches is the table of the watches over one kind of names. The zero value is empty. Safe for concurrent use.
type Watches struct {
	mu        sync.RWMutex
	byPattern map[Pattern]map[*Watch]struct{}
}

// Add starts a watch. list returns the existing names of the pattern's namespace. It is called after the watch is in
// the table, so no change is lost, and again when names that exceeded the limit have room. It must not block.
func (t *Watches) Add(q WatchRequest, list func() []naming.ServiceKey) (*Watch, error) {
	w := &Watch{
		table: t, pattern: q.Pattern, limit: q.MaxMatches, wake: q.Wake, list: list, listing: true,
		reported: make(map[naming.ServiceKey]struct{}), changed: make(map[naming.ServiceKey]bool),
	}
	for _, k := range q.Known {
		if q.Pattern.Matches(k) {
			w.reported[k] = struct{}{}
		}
	}
	if err := t.insert(w, q.MaxPatterns); err != nil {
		return nil, err
	}
	w.found = w.compare(list())
	return w, nil
}

func (t *Watches) insert(w *Watch, maxPatterns int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byPattern == nil {
		t.byPattern = make(map[Pattern]map[*Watch]struct{})
	}
	if t.byPattern[w.pattern] == nil {
		if len(t.byPattern) >= maxPatterns {
			return ErrTooManyPatterns
		}
		t.byPattern[w.pattern] = make(map[*Watch]struct{})
	}
	t.byPattern[w.pattern][w] = struct{}{}
	return nil
}

func (t *Watches) remove(w *Watch) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byPattern[w.pattern], w)
	if len(t.byPattern[w.pattern]) == 0 {
		delete(t.byPattern, w.pattern)
	}
}

func (t *Watches) empty() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return len(t.byPattern) == 0
}

// Check reads a name that may have appeared or disappeared, if a watch selects it. Calls must not overlap, or an old
// state could replace a newer one.
func (t *Watches) Check(k naming.ServiceKey, exists func(naming.ServiceKey) bool) {
	var selecting []*Watch
	t.mu.RLock()
	for p, watches := range t.byPattern {
		if p.Matches(k) {
			selecting = slices.AppendSeq(selecting, maps.Keys(watches))
		}
	}
	t.mu.RUnlock()
	if len(selecting) == 0 {
		return
	}
	state := exists(k)
	for _, w := range selecting {
		w.set(k, state)
	}
}

// Watch watches the services that match a pattern. A service exists while it has an instance.
func (e *Engine) Watch(q WatchRequest) (*Watch, error) {
	return e.watches.Add(q, func() []naming.ServiceKey {
		return e.source.Search(naming.Search{Namespace: q.Pattern.Namespace, NotEmpty: true, Visible: naming.AllVisible()})
	})
}

// Watch reports which names match a pattern. Its methods are safe for concurrent use.
type Watch struct {
	table   *Watches
	pattern Pattern
	limit   int
	wake    func()
	list    func() []naming.ServiceKey
	found   int

	mu        sync.Mutex
	reported  map[naming.ServiceKey]struct{} // names that exist according to Next
	changed   map[naming.ServiceKey]bool     // names that may differ from reported, and whether they exist
	listing   bool                           // list is running, and its result may be older than changed
	truncated bool                           // Next has left out names because of the limit
}

// compare records how the result of list differs from the reported names, and returns the number of matches.
func (w *Watch) compare(existing []naming.ServiceKey) (found int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.listing = false
	add := func(k naming.ServiceKey, exists bool) {
		if _, ok := w.changed[k]; !ok { // else Check has read it meanwhile
			w.changed[k] = exists
		}
	}
	for _, k := range existing {
		if w.pattern.Matches(k) {
			found++
			add(k, true)
		}
	}
	for k := range w.reported {
		add(k, false)
	}
	return found
}

// Found returns the number of names that matched when the watch began.
func (w *Watch) Found() int { return w.found }

// Next returns what changed since the last call: the names that appeared, then those
// that disappeared, both sorted. Names that the limit has held back follow if there is room
// for them. It does not block. Calls must not overlap.
func (w *Watch) Next() []Change {
	changes := w.take()
	if w.beginRefill() {
		w.compare(w.list())
		changes = append(changes, w.take()...)
	}
	return changes
}

// beginRefill reports whether names that were left out have room. They are listed again instead of being
// remembered, so the limit also bounds the memory of a watch.
func (w *Watch) beginRefill() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.listing = w.truncated && len(w.reported) < w.limit
	if w.listing {
		w.truncated = false
	}
	return w.listing
}

// Truncated reports whether the limit holds back names.
func (w *Watch) Truncated() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.truncated
}

func (w *Watch) take() []Change {
	w.mu.Lock()
	defer w.mu.Unlock()
	var appeared, disappeared []Change
	for k, exists := range w.changed {
		switch _, reported := w.reported[k]; {
		case reported == exists:
		case exists:
			appeared = append(appeared, Change{k, true})
		default:
			disappeared = append(disappeared, Change{k, false})
			compactmap.Delete(&w.reported, k)
		}
	}
	clear(w.changed)
	byKey := func(a, b Change) int { return a.Key.Compare(b.Key) }
	slices.SortFunc(appeared, byKey)
	slices.SortFunc(disappeared, byKey)
	if room := max(0, w.limit-len(w.reported)); w.limit > 0 && len(appeared) > room {
		appeared, w.truncated = appeared[:room], true
	}
	for _, c := range appeared {
		w.reported[c.Key] = struct{}{}
	}
	return append(appeared, disappeared...)
}

// Reported reports whether a name exists according to the last change that Next
// returned for it.
func (w *Watch) Reported(k naming.ServiceKey) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, ok := w.reported[k]
	return ok
}

// Close ends the watch.
func (w *Watch) Close() { w.table.remove(w) }

// set records the state of a name that matches the pattern.
func (w *Watch) set(k naming.ServiceKey, exists bool) {
	w.mu.Lock()
	_, reported := w.reported[k]
	differs := reported != exists || w.listing
	if differs {
		w.changed[k] = exists
	} else {
		delete(w.changed, k)
	}
	w.mu.Unlock()
	if differs {
		w.wake()
	}
}
