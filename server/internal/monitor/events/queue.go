package events

import (
	"sync"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
)

const (
	maxQueued    = maxEvents // more changes are only counted; the memory could not hold their events
	maxReused    = 1024      // capacity up to which the queue keeps its buffer
	maxPerSecond = 1000      // registrations; more are only counted
)

// item is a change or a fact that is not recorded yet.
type item struct {
	at        int64                // nanoseconds since 1970
	heartbeat time.Time            // the last one before an expiry
	published *naming.Registration // at the time of an override
	kind      naming.Kind          // of the service, at the time of a change of its settings
	populated bool                 // the service had instances at that time
	change    consistency.Change
	fact      *api.Event // instead of the change
}

// overflow counts the items that the queue has refused.
type overflow struct{ registrations, others int }

func (o overflow) events(node string) (out []api.Event) {
	if o.registrations > 0 {
		out = append(out, api.Event{Kind: api.EventSkipped, Actor: node, Count: o.registrations, Text: "registrations beyond 1,000 a second were only counted"})
	}
	if o.others > 0 {
		out = append(out, api.Event{Kind: api.EventSkipped, Actor: node, Count: o.others, Text: "changes came faster than they could be recorded, and were only counted"})
	}
	return out
}

// queue passes items from the writers of the stores to the log.
type queue struct {
	wakeCh chan struct{}

	mu            sync.Mutex
	items, spare  []item
	skipped       overflow
	last          int64 // time of the newest item
	second        int64 // since 1970
	registrations int   // in that second
}

// Watch receives the changes of both stores. It runs in the path of every write, and does not allocate for
// an instance.
func (l *Log) Watch(c consistency.Change) {
	if !l.isNews(&c) {
		return
	}
	it := item{change: c}
	if c.Cause == consistency.CauseHeartbeatExpired { // the timer ends soon after the removal
		it.heartbeat = l.heartbeats.LastHeartbeat(c.Service, c.Publisher)
	}
	switch c.Collection {
	case consistency.CollectionOverrides:
		it.published = l.published(c.Service, c.Name)
	case consistency.CollectionSettings, consistency.CollectionClusters:
		stat, kind := l.stores.Stat(c.Service)
		it.kind = kind
		it.populated = stat.Instances > 0
	}
	l.queue.add(&it, c.After != nil && c.Cause == consistency.CauseRegistered, maxQueued)
}

// isNews reports whether a change may be an event that this node has not recorded in an earlier run.
func (l *Log) isNews(c *consistency.Change) bool {
	switch {
	case c.Service.Name == "", c.Cause == consistency.CauseRegisteredElsewhere: // the instance stays listed
		return false
	case c.Source == consistency.SourceCatchUp:
		return c.After == nil && c.Before != nil && c.Before.Ephemeral
	case c.Source == consistency.SourceSnapshot:
		return l.ready.Load()
	}
	return c.Source == consistency.SourceLive
}

// addFact adds a fact. Facts leave most of the queue to removals.
func (q *queue) addFact(e *api.Event) { q.add(&item{fact: e}, false, maxQueued/8) }

func (q *queue) add(it *item, registration bool, limit int) {
	now := time.Now().UnixNano()
	q.mu.Lock()
	first := len(q.items) == 0 && q.skipped == overflow{}
	if second := now / int64(time.Second); second != q.second {
		q.second, q.registrations = second, 0
	}
	switch {
	case registration && q.registrations >= maxPerSecond:
		q.skipped.registrations++
	case len(q.items) >= limit:
		q.skipped.others++
	default:
		if registration {
			q.registrations++
		}
		if now <= q.last && q.last-now < int64(time.Second) { // times keep the order, unless the clock was set back
			now = q.last + 1
		}
		it.at, q.last = now, now
		q.items = append(q.items, *it)
	}
	q.mu.Unlock()
	if first {
		select {
		case q.wakeCh <- struct{}{}:
		default:
		}
	}
}

// take empties the queue.
func (q *queue) take() ([]item, overflow) {
	q.mu.Lock()
	defer q.mu.Unlock()
	items, skipped := q.items, q.skipped
	q.items, q.spare, q.skipped = q.spare, nil, overflow{}
	return items, skipped
}

// reuse returns the result of take to the queue.
func (q *queue) reuse(items []item) {
	if cap(items) > maxReused {
		return
	}
	clear(items)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.spare = items[:0]
}
