// Package live follows the changes of a node as they happen. [Hub] tells viewers, such as open pages of the console,
// what has changed. [Activity] samples how much changes.
//
// A viewer collects the keys of changed services in a set, and takes them at its own pace. Events are
// in one buffer for all viewers. Both are bounded: beyond [MaxPending] a viewer learns only that it must
// read everything again. Without viewers, a change costs one atomic read.
//
// One goroutine takes the samples, in [Activity.Run].
package live

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"rollcall/api"
	"rollcall/naming"
)

const (
	// MaxViewers is the number of viewers that one node serves.
	MaxViewers = 200
	// MaxPending is the number of changed services, and of events, that a viewer takes at once.
	MaxPending = 1000
)

// ErrFull says that the node has [MaxViewers].
var ErrFull = errors.New("too many viewers")

// Interest is the selection of one viewer.
type Interest struct {
	Named     map[naming.ServiceKey]bool // single services
	Services  bool                       // all services of the namespace
	Events    bool
	Namespace string // empty: all
}

// Hub has the viewers of a node. The zero value is ready. Safe for concurrent use.
type Hub struct {
	active atomic.Bool // there are viewers

	mu       sync.Mutex
	viewers  []*Viewer
	events   []api.Event // ring; nil unless a viewer follows events
	recorded int         // events ever added to the ring
}

// Viewer is one stream. Its hub's mutex guards the fields below wakeCh.
type Viewer struct {
	hub      *Hub
	interest Interest
	wakeCh   chan struct{} // capacity 1

	named, services map[naming.ServiceKey]struct{}
	overflow        bool // of services
	taken           int  // value of Hub.recorded at the last Take
}

// Changes are the changes since the last [Viewer.Take].
type Changes struct {
	Named, Services []naming.ServiceKey // sorted
	Events          []api.Event         // oldest first, of all namespaces
	// The changes exceeded MaxPending, so the lists lack some.
	MoreServices, MoreEvents bool
}

// Open adds a viewer, which must be closed. Read the first state afterwards, so that no change is lost.
func (h *Hub) Open(interest Interest) (*Viewer, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.viewers) == MaxViewers {
		return nil, ErrFull
	}
	v := &Viewer{
		hub: h, interest: interest, wakeCh: make(chan struct{}, 1), taken: h.recorded,
		named: make(map[naming.ServiceKey]struct{}), services: make(map[naming.ServiceKey]struct{}),
	}
	if interest.Events && h.events == nil {
		h.events = make([]api.Event, MaxPending)
	}
	h.viewers = append(h.viewers, v)
	h.active.Store(true)
	return v, nil
}

// Close removes the viewer.
func (v *Viewer) Close() {
	h := v.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	h.viewers = slices.DeleteFunc(h.viewers, func(other *Viewer) bool { return other == v })
	h.active.Store(len(h.viewers) > 0)
	if !slices.ContainsFunc(h.viewers, func(other *Viewer) bool { return other.interest.Events }) {
		h.events = nil
	}
}

// Changed marks a service. It is a listener of the registry, and does not block.
func (h *Hub) Changed(svc naming.ServiceKey) {
	if !h.active.Load() {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, v := range h.viewers {
		if v.interest.Named[svc] {
			v.named[svc] = struct{}{}
			v.wake()
		}
		if in := v.interest; in.Services && !v.overflow && (in.Namespace == "" || in.Namespace == svc.Namespace) {
			v.services[svc] = struct{}{}
			v.overflow = len(v.services) == MaxPending
			v.wake()
		}
	}
}

// Recorded passes an event to the viewers. It does not block.
func (h *Hub) Recorded(e api.Event) {
	if !h.active.Load() {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.events == nil {
		return
	}
	h.events[h.recorded%MaxPending] = e
	h.recorded++
	for _, v := range h.viewers {
		if v.interest.Events {
			v.wake()
		}
	}
}

func (v *Viewer) wake() {
	select {
	case v.wakeCh <- struct{}{}:
	default:
	}
}

// Wake returns a channel that receives a value when [Viewer.Take] may have changes.
func (v *Viewer) Wake() <-chan struct{} { return v.wakeCh }

// Take removes and returns the pending changes.
func (v *Viewer) Take() Changes {
	h := v.hub
	h.mu.Lock()
	c := Changes{Named: slices.Collect(maps.Keys(v.named)), Services: slices.Collect(maps.Keys(v.services)), MoreServices: v.overflow}
	clear(v.named)
	clear(v.services)
	if v.interest.Events {
		c.MoreEvents = h.recorded-v.taken > MaxPending
		for n := max(v.taken, h.recorded-MaxPending); n < h.recorded; n++ {
			c.Events = append(c.Events, h.events[n%MaxPending])
		}
	}
	v.overflow, v.taken = false, h.recorded
	h.mu.Unlock()
	slices.SortFunc(c.Named, naming.ServiceKey.Compare)
	slices.SortFunc(c.Services, naming.ServiceKey.Compare)
	return c
}
