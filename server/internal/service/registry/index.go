package registry

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/btree"

	"rollcall/consistency"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// state is a fact about a service that the index counts.
type state uint8

const (
	stateListed    state = iota // every entry
	stateStored                 // a store has it, so it counts towards the limits
	stateDoubtful               // its states follow from its instances; see [index.review]
	stateNoTraffic              // it has instances, and none is in traffic
	stateUnhealthy              // this one and the following are those of package api
	stateEmpty
	stateProtected
	stateOverridden
	stateCount
)

// states is a set of states.
type states uint8

// The states that lists show, and those of them that only a review can find.
const (
	shownStates    = reviewedStates | 1<<stateEmpty
	reviewedStates = states(1<<stateNoTraffic | 1<<stateUnhealthy | 1<<stateProtected | 1<<stateOverridden)
)

func (s states) has(one state) bool { return s&(1<<one) != 0 }

func (s states) with(one state, on bool) states {
	if on {
		return s | 1<<one
	}
	return s
}

// tally counts services by state.
type tally [stateCount]int

func (t *tally) add(s states, delta int) {
	for one := range stateCount {
		if s.has(one) {
			t[one] += delta
		}
	}
}

// scope is a group; a namespace if the group is empty; or everything if both are.
type scope struct{ namespace, group string }

func (s scope) contains(k naming.ServiceKey) bool {
	return (s.namespace == "" || s.namespace == k.Namespace) && (s.group == "" || s.group == k.Group)
}

// counted is a scope with the tally of its services. The scope is immutable.
type counted struct {
	scope
	tally tally
}

// entry is a service in the index. The trees hold it by value, to save memory and cache misses.
type entry struct {
	in                               *counted // its group
	name                             string
	changed                          int64 // nanoseconds since 1970
	instances, unhealthy, metadataKB int32
	states                           states
	// summary is set for a large service. The first reader after a change fills it.
	summary *atomic.Pointer[Summary]
}

// pivot returns an entry that stands for a key in comparisons.
func pivot(k naming.ServiceKey) entry {
	return entry{in: &counted{scope: scope{k.Namespace, k.Group}}, name: k.Name}
}

func (e entry) key() naming.ServiceKey {
	return naming.ServiceKey{Namespace: e.in.namespace, Group: e.in.group, Name: e.name}
}

func (e entry) before(o entry) bool {
	if e.in == o.in {
		return e.name < o.name
	}
	return e.key().Compare(o.key()) < 0
}

// index has the listed services in the order of their keys, and counts them as they change. It
// joins both stores and the empty services that are still listed.
type index struct {
	router *consistency.Router
	empty  *absences

	reviewing sync.Mutex // held by review; writers never wait for it

	mu         sync.Mutex
	all        *btree.BTreeG[entry]
	flagged    *btree.BTreeG[entry] // the entries with one of shownStates
	sizes      sizes
	total      tally
	namespaces map[string]*counted
	groups     map[scope]*counted
	inUse      int                        // namespaces with stored services
	unreviewed map[naming.ServiceKey]bool // doubtful services that have changed since their review
	expiring   []*absence                 // of empty services, oldest first
}

func newIndex(router *consistency.Router, empty *absences) *index {
	const degree = 16
	x := &index{
		router: router, empty: empty, all: btree.NewG(degree, entry.before), flagged: btree.NewG(degree, entry.before),
		namespaces: make(map[string]*counted), groups: make(map[scope]*counted), sizes: sizes{tree: btree.NewG(degree, sized.before)},
	}
	for _, k := range router.Services("") {
		x.changed(k)
	}
	return x
}

// changed is called after each change of a service. It reports whether a store has the service.
func (x *index) changed(k naming.ServiceKey) (stored bool) {
	now := time.Now()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.expireLocked(now)
	// Read with the lock held, so that the last caller stores the newest state.
	st, _ := x.router.Stat(k)
	e := entry{name: st.Key.Name, changed: now.UnixNano(), instances: int32(st.Instances), metadataKB: int32(st.Bytes >> 10)} //nolint:gosec // far below the range
	e.states = e.states.with(stateListed, true).with(stateStored, st.Exists).with(stateEmpty, st.Instances == 0)
	if st.Instances == 0 {
		if a := x.empty.of(subject{service: k}); a != nil && now.Sub(a.since) < x.empty.expiry {
			x.expiring, e.name = append(x.expiring, a), strings.Clone(k.Name)
		} else if !st.Exists {
			x.removeLocked(k)
			return false
		}
	}
	e.in = x.groupLocked(k)
	if st.Instances > maxRecounted {
		e.summary = new(atomic.Pointer[Summary])
	}
	if st.Instances > 0 && needsReview(&st) { // it keeps the result of its last review until the next one
		old, _ := x.all.Get(e)
		e.states, e.unhealthy = e.states.with(stateDoubtful, true)|old.states&reviewedStates, old.unhealthy
		if x.unreviewed == nil {
			x.unreviewed = make(map[naming.ServiceKey]bool)
		}
		x.unreviewed[st.Key] = true
	}
	x.putLocked(e)
	return st.Exists
}

// needsReview reports whether a service with instances may have one of reviewedStates. Most services have only
// healthy instances without overrides, which the counters of the stores show without a scan.
func needsReview(st *consistency.Stat) bool {
	alwaysProtected := st.Settings != nil && st.Settings.ProtectThreshold >= 1
	return st.Doubts > 0 || st.Overrides > 0 || alwaysProtected
}

// groupLocked returns the group of a service. It adds a missing one, and its namespace.
func (x *index) groupLocked(k naming.ServiceKey) *counted {
	if g := x.groups[scope{k.Namespace, k.Group}]; g != nil {
		return g
	}
	n := x.namespaces[k.Namespace]
	if n == nil {
		n = &counted{scope: scope{namespace: strings.Clone(k.Namespace)}}
		x.namespaces[n.namespace] = n
	}
	g := &counted{scope: scope{n.namespace, strings.Clone(k.Group)}}
	x.groups[g.scope] = g
	return g
}

func (x *index) putLocked(e entry) {
	old, _ := x.all.ReplaceOrInsert(e)
	x.sizes.update(old, e)
	x.recountLocked(e, old.states)
}

func (x *index) removeLocked(k naming.ServiceKey) {
	if old, ok := x.all.Delete(pivot(k)); ok {
		x.sizes.update(old, entry{})
		x.recountLocked(entry{in: old.in, name: old.name}, old.states)
	}
}

// recountLocked updates the tallies and the flagged entries. A removed entry has no states.
func (x *index) recountLocked(e entry, former states) {
	if e.states&shownStates != 0 {
		x.flagged.ReplaceOrInsert(e)
	} else if former&shownStates != 0 {
		x.flagged.Delete(e)
	}
	if e.states == former {
		return
	}
	if !e.states.has(stateDoubtful) {
		delete(x.unreviewed, e.key())
	}
	n := x.namespaces[e.in.namespace]
	x.inUse -= min(n.tally[stateStored], 1)
	for _, t := range [...]*tally{&x.total, &n.tally, &e.in.tally} {
		t.add(former, -1)
		t.add(e.states, 1)
	}
	x.inUse += min(n.tally[stateStored], 1)
	if e.in.tally[stateListed] == 0 {
		compactmap.Delete(&x.groups, e.in.scope)
	}
	if n.tally[stateListed] == 0 {
		delete(x.namespaces, n.namespace)
	}
}

// expireLocked removes the empty services whose time is over.
func (x *index) expireLocked(now time.Time) {
	for len(x.expiring) > 0 && now.Sub(x.expiring[0].since) >= x.empty.expiry {
		k := x.expiring[0].service
		x.expiring[0], x.expiring = nil, x.expiring[1:]
		if e, ok := x.all.Get(pivot(k)); ok && !e.states.has(stateStored) && !x.empty.has(k) {
			x.removeLocked(k)
		}
	}
}

// review reads the instances of the doubtful services that have changed, and stores their states.
// Readers of those states call it first. So a write costs the same in a service of any size.
func (x *index) review() {
	x.reviewing.Lock()
	defer x.reviewing.Unlock()
	x.mu.Lock()
	keys := x.unreviewed
	x.unreviewed = nil
	x.mu.Unlock()
	for k := range keys {
		found, _ := x.summary(k)
		x.mu.Lock()
		if e, ok := x.all.Get(pivot(k)); ok && e.states.has(stateDoubtful) {
			e.states = e.states&^reviewedStates | found.states()&reviewedStates
			e.unhealthy = int32(len(found.Effective) - found.Healthy) //nolint:gosec // far below the range
			x.putLocked(e)
		}
		x.mu.Unlock()
	}
}

// get returns the entry of a service; the zero value if it is not listed.
func (x *index) get(k naming.ServiceKey) entry {
	x.mu.Lock()
	defer x.mu.Unlock()
	e, _ := x.all.Get(pivot(k))
	return e
}

// count returns the tally of a scope, and the number of all namespaces with stored services.
func (x *index) count(s scope) (t tally, inUse int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.expireLocked(time.Now())
	if s == (scope{}) {
		return x.total, x.inUse
	}
	c := x.groups[s]
	if s.group == "" {
		c = x.namespaces[s.namespace]
	}
	return cmp.Or(c, new(counted)).tally, x.inUse
}

// namespaceIDs returns the sorted namespaces with listed services.
func (x *index) namespaceIDs() []string {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.expireLocked(time.Now())
	return slices.Sorted(maps.Keys(x.namespaces))
}

// scan iterates over the entries of a tree that are in a scope and follow a key. It holds the
// lock only while it copies a few entries, so writers and the body of the loop are not blocked.
func (x *index) scan(tree *btree.BTreeG[entry], s scope, after naming.ServiceKey) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		last := pivot(slices.MaxFunc([]naming.ServiceKey{after, {Namespace: s.namespace, Group: s.group}}, naming.ServiceKey.Compare))
		for chunk := make([]entry, 0, 64); ; last, chunk = chunk[len(chunk)-1], chunk[:0] {
			x.mu.Lock()
			x.expireLocked(time.Now())
			tree.AscendGreaterOrEqual(last, func(e entry) bool {
				if !s.contains(e.key()) {
					return false
				}
				if len(chunk) > 0 || last.before(e) { // skips last itself
					chunk = append(chunk, e)
				}
				return len(chunk) < cap(chunk)
			})
			x.mu.Unlock()
			for _, e := range chunk {
				if !yield(e) {
					return
				}
			}
			if len(chunk) < cap(chunk) {
				return
			}
		}
	}
}

// entries iterates over all entries of a scope.
func (x *index) entries(s scope) iter.Seq[entry] { return x.scan(x.all, s, naming.ServiceKey{}) }
