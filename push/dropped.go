package push

import (
	"slices"
	"sync"
	"time"

	"rollcall/naming"
)

// Limits of the dropped subscriptions that the engine remembers.
const (
	maxDrops = 50_000
	dropLife = 10 * time.Minute
)

// drop describes a subscription whose subscriber was closed. It has no pointer to the subscription, which would keep
// its connection and its lists in memory.
type drop struct {
	Subscription
	service      naming.ServiceKey
	transport    string
	since, until time.Time
	lastAck      time.Time
}

// dropLog has the recently dropped subscriptions.
type dropLog struct {
	mu        sync.Mutex
	drops     []drop    // the oldest first
	forgotten time.Time // the end of the newest one that has expired
}

func (l *dropLog) add(x *subscription, lastAck time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s, v := x.subscriber, x.view
	l.drops = append(l.drops, drop{
		Subscription: Subscription{s.client, v.filter.Clusters}, service: v.topic.key, transport: s.policy.Transport,
		since: s.created, until: time.Now(), lastAck: lastAck,
	})
	l.expireLocked()
}

func (l *dropLog) expireLocked() {
	for len(l.drops) > 0 {
		if len(l.drops) <= maxDrops && time.Since(l.drops[0].until) <= dropLife {
			return
		}
		l.forgotten = l.drops[0].until
		l.drops[0], l.drops = drop{}, l.drops[1:]
	}
}

// Dropped returns the subscriptions whose subscribers were closed since a time, if selects accepts their service
// and their end. Their lists are not known, so each counts as a holder. complete is false if the engine may have
// forgotten some.
func (e *Engine) Dropped(
	since time.Time, selects func(svc naming.ServiceKey, ended time.Time) bool,
) (out []Progress, complete bool) {
	drops, complete := e.drops.since(since)
	for _, d := range drops {
		if selects(d.service, d.until) {
			out = append(out, Progress{
				Subscription: d.Subscription, Service: d.service, Transport: d.transport, Since: d.since,
				LastAck: d.lastAck, Holds: true, Dropped: true,
			})
		}
	}
	return out, complete
}

// LastDropped returns when a subscriber of a selected service was last closed. It is zero if none was since a time.
func (e *Engine) LastDropped(since time.Time, selects func(naming.ServiceKey) bool) time.Time {
	drops, _ := e.drops.since(since)
	for _, d := range slices.Backward(drops) {
		if selects(d.service) {
			return d.until
		}
	}
	return time.Time{}
}

func (l *dropLog) since(t time.Time) (drops []drop, complete bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked()
	first, _ := slices.BinarySearchFunc(l.drops, t, func(d drop, t time.Time) int { return d.until.Compare(t) })
	return slices.Clone(l.drops[first:]), l.forgotten.Before(t)
}
