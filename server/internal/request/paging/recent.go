package paging

import (
	"sync"
	"time"

	"rollcall/api"
)

const (
	// recentLife is how long later pages can show the state of an earlier one. A program reads many pages in that time,
	// and a person who turns a page gets the present state.
	recentLife = 3 * time.Second
	maxRecent  = 4
)

// Recent keeps what the pages of a list share if making that costs as much as the whole list. Without it, reading all pages
// would cost the square of their number. Any node can still answer for any page. The zero value is ready for concurrent use.
type Recent[K comparable, V any] struct {
	mu   sync.Mutex
	kept map[K]*kept[V]
}

type kept[V any] struct {
	value  V
	expiry *time.Timer
}

// Get returns the value for the page after a position. The first page gets none, so each list begins with the present state.
func (r *Recent[K, V]) Get(k K, after string) (value V, found bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if x := r.kept[k]; x != nil && after != "" {
		return x.value, true
	}
	return value, false
}

// Keep stores a new value for a list with a number of items. Nobody may modify the value afterwards. A short list is not
// worth the delay of its changes, and is not stored. If too many values are stored, it replaces any of them.
func (r *Recent[K, V]) Keep(k K, value V, items int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.removeLocked(k)
	if items <= api.MaxPageSize {
		return
	}
	for other := range r.kept {
		if len(r.kept) >= maxRecent {
			r.removeLocked(other)
		}
	}
	if r.kept == nil {
		r.kept = make(map[K]*kept[V])
	}
	r.kept[k] = &kept[V]{value, time.AfterFunc(recentLife, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.removeLocked(k)
	})}
}

func (r *Recent[K, V]) removeLocked(k K) {
	if x := r.kept[k]; x != nil {
		x.expiry.Stop()
		delete(r.kept, k)
	}
}
