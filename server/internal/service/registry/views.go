package registry

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/internal/protocol/quirks"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// views caches the clients' views of services. After a change, a view is computed once for
// each filter when it is needed, and shared by all queries and subscribers. If its content is
// the same as before, it is the same view.
//
// Clients drop a list whose lastRefTime is not later than that of their own, which may come from
// another node. So an answer to a client that was elsewhere a moment ago needs a later time, even
// if this node has had its list for long: see get.
type views struct {
	time    func() int64 // see [Clock]
	read    func(naming.ServiceKey) (naming.Service, bool)
	watched func(naming.ServiceKey) bool
	cacheMs atomic.Int64 // what views say of how long they may be kept

	mu    sync.RWMutex
	byKey map[naming.ServiceKey]*view
	// floor is the largest lastRefTime of all views that were dropped.
	floor atomic.Int64
}

// view holds the views of one service. mu guards all fields except changes.
type view struct {
	changes atomic.Uint64 // raised at each change of the service

	mu      sync.Mutex
	seen    uint64 // value of changes when service was read; 0: never
	service naming.Service
	lists   []keptList // one for each filter
	lastMs  int64
	dropped bool
}

// keptList is the view for a filter. That of an earlier state is kept, because the next one may have the same content.
type keptList struct {
	filter naming.Filter
	list   *naming.ServiceInfo
	seen   uint64 // [view.seen] when it was computed
}

// Clients choose the filters, so the cache has limits: the number of filters for each service,
// and the length of a filter in bytes.
const (
	maxFilters    = 64
	maxFilterText = 4 << 10
)

func newViews(time func() int64, read func(naming.ServiceKey) (naming.Service, bool), watched func(naming.ServiceKey) bool, cacheMs int64) *views {
	vs := &views{time: time, read: read, watched: watched, byKey: make(map[naming.ServiceKey]*view)}
	vs.cacheMs.Store(cacheMs)
	return vs
}

// get returns the view of a service; an unknown one has no hosts. Its time is less than age ago.
func (vs *views) get(k naming.ServiceKey, f naming.Filter, age time.Duration) *naming.ServiceInfo {
	for {
		v := vs.find(k)
		if v == nil {
			info := f.View(&naming.Service{Key: k})
			// One millisecond ago, because the first view of the service may be created in this one.
			info.CacheMs, info.LastRefTimeMs = vs.cacheMs.Load(), max(vs.time()-1, vs.floor.Load()+1)
			info.ChangedMs = info.LastRefTimeMs
			return info
		}
		if info := vs.look(v, k, f, age); info != nil {
			return info
		}
	}
}

// find returns the views of a service and creates them if needed. It returns nil for an
// unknown service without subscribers.
func (vs *views) find(k naming.ServiceKey) *view {
	vs.mu.RLock()
	v := vs.byKey[k]
	vs.mu.RUnlock()
	if v != nil {
		return v
	}
	if _, ok := vs.read(k); !ok && !vs.watched(k) {
		return nil
	}
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if v = vs.byKey[k]; v == nil {
		v = &view{lastMs: vs.floor.Load() + 1}
		v.changes.Store(1)
		vs.byKey[k] = v
	}
	return v
}

// look returns the view for a filter, nil if v was dropped in the meantime.
//
// A change of the service need not change the result of a filter. Then the previous view is used again, with its
// times. A view that is older than age gets a new lastRefTime. Each new time exceeds the last one of the service, even
// within one millisecond, because clients would drop the list otherwise.
func (vs *views) look(v *view, k naming.ServiceKey, f naming.Filter, age time.Duration) *naming.ServiceInfo {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.dropped {
		return nil
	}
	if changes := v.changes.Load(); v.seen != changes {
		v.seen = changes // before reading: a change while we read makes it stale again
		v.service, _ = vs.read(k)
		v.service.Lives = nil // no list needs them
	}
	at := slices.IndexFunc(v.lists, func(kept keptList) bool { return kept.filter == f })
	kept := keptList{filter: f}
	if at >= 0 {
		kept = v.lists[at]
	}
	now := vs.time()
	if kept.seen != v.seen {
		kept.seen = v.seen
		list := f.View(&v.service)
		list.Hosts = slices.DeleteFunc(list.Hosts, func(i *naming.Registration) bool { return quirks.HiddenFromDubbo(k, i) })
		list.CacheMs = vs.cacheMs.Load()
		if kept.list == nil || !kept.list.SameContent(list) {
			v.lastMs = max(now, v.lastMs+1)
			list.LastRefTimeMs = v.lastMs
			list.ChangedMs = v.lastMs
			kept.list = list
		}
	}
	if kept.list.LastRefTimeMs <= now-max(age.Milliseconds(), 1) {
		v.lastMs = max(now, v.lastMs+1)
		kept.list = kept.list.At(v.lastMs)
	}
	v.keep(at, kept)
	return kept.list
}

// keep stores a list at its position, which is -1 for a new filter. That may take the place of an outdated list.
func (v *view) keep(at int, kept keptList) {
	switch {
	case at >= 0:
		v.lists[at] = kept
	case len(kept.filter.Clusters) > maxFilterText:
	case len(v.lists) < maxFilters:
		v.lists = append(v.lists, kept)
	default:
		if at = slices.IndexFunc(v.lists, func(o keptList) bool { return o.seen != kept.seen }); at >= 0 {
			v.lists[at] = kept
		}
	}
}

// changed invalidates the views of a service.
func (vs *views) changed(k naming.ServiceKey) {
	vs.mu.RLock()
	v := vs.byKey[k]
	vs.mu.RUnlock()
	if v != nil {
		v.changes.Add(1)
	}
}

// setCache changes the time for which clients may keep a view. They get it with the next view.
func (vs *views) setCache(ms int64) {
	if vs.cacheMs.Swap(ms) == ms {
		return
	}
	vs.mu.RLock()
	defer vs.mu.RUnlock()
	for _, v := range vs.byKey {
		v.changes.Add(1)
	}
}

// drop deletes the views of an unknown service without subscribers.
func (vs *views) drop(k naming.ServiceKey) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	v := vs.byKey[k]
	if v == nil {
		return
	}
	compactmap.Delete(&vs.byKey, k)
	v.mu.Lock()
	v.dropped = true // other goroutines that hold it must not use its time any more
	last := v.lastMs
	v.mu.Unlock()
	vs.floor.Store(max(vs.floor.Load(), last))
}
