package presence

import (
	"context"
	"encoding/json"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/consistency"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// key names an HTTP client in one service.
type key struct {
	service   naming.ServiceKey
	publisher string // ip:port
}

type shard struct {
	mu    sync.Mutex
	byKey map[key]*heartbeat
}

// heartbeat is the timer of one client in one service. mu is held across the decision that
// the client is gone and the call that says so.
type heartbeat struct {
	tracker *Tracker
	key     key
	last    atomic.Int64 // time of the newest heartbeat; 0: none

	mu      sync.Mutex
	adopted int64 // time since when this node owns the client; 0: from its first registration
	// pausedBefore is the sum of the pauses of the process at the last heartbeat or adoption.
	pausedBefore time.Duration
	planned      int64 // when the timers examine it next; 0: never
	dropped      bool  // no longer in its shard
}

func (t *Tracker) shard(k key) *shard {
	return &t.shards[maphash.Comparable(t.seed, k)%uint64(len(t.shards))]
}

// find returns the heartbeat of a client, nil if there is none.
func (t *Tracker) find(k key) *heartbeat {
	s := t.shard(k)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byKey[k]
}

// lock returns the heartbeat of a client with its mutex held; it is created if needed.
// dropLocked takes the shard's mutex while it holds the heartbeat's, so lock must release the shard's first. If the
// heartbeat is dropped in between, it starts over.
func (t *Tracker) lock(k key) *heartbeat {
	for {
		s := t.shard(k)
		s.mu.Lock()
		h := s.byKey[k]
		if h == nil {
			h = &heartbeat{tracker: t, key: k}
			s.byKey[k] = h
			t.count(k.publisher, 1)
		}
		s.mu.Unlock()
		h.mu.Lock()
		if !h.dropped {
			return h
		}
		h.mu.Unlock()
	}
}

func (h *heartbeat) dropLocked() {
	h.dropped = true
	s := h.tracker.shard(h.key)
	s.mu.Lock()
	compactmap.Delete(&s.byKey, h.key)
	s.mu.Unlock()
	h.tracker.count(h.key.publisher, -1)
}

func (t *Tracker) count(publisher string, services int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := t.publishers[publisher] + services; n > 0 {
		t.publishers[publisher] = n
	} else {
		delete(t.publishers, publisher)
	}
}

// Clients returns the number of clients that send heartbeats to this node.
func (t *Tracker) Clients() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.publishers)
}

// Register publishes the instance of an HTTP client and starts its heartbeat timer. An
// older timer of the client cannot expire in between.
func (t *Tracker) Register(ctx context.Context, p consistency.Publication) error {
	h := t.lock(key{p.Service, p.Publisher})
	defer h.mu.Unlock()
	err := t.store.Publish(ctx, p)
	if err == nil {
		h.recordLocked(0)
	}
	h.planLocked(time.Now().Add(firstTimeout(p.Instances[0])))
	return err
}

// Deregistered ends the timer of a client that has deregistered, unless it has registered again.
func (t *Tracker) Deregistered(svc naming.ServiceKey, publisher string) {
	h := t.find(key{svc, publisher})
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.dropped && t.Published(svc, publisher) == nil {
		h.dropLocked()
	}
}

// Heartbeat takes a heartbeat that came some time ago, perhaps to another node. This node
// keeps the client's timer from now on. It returns the instance, nil if the client is not
// registered.
func (t *Tracker) Heartbeat(svc naming.ServiceKey, publisher string, ago time.Duration) (*naming.Registration, error) {
	h := t.lock(key{svc, publisher})
	defer h.mu.Unlock()
	i, err := t.store.Heartbeat(svc, publisher) // it cannot expire now
	if i == nil {
		h.dropLocked()
		return nil, err
	}
	h.recordLocked(ago)
	h.planLocked(time.Now().Add(firstTimeout(i) - ago))
	return i, nil
}

// Forwarded notes a heartbeat that this node passes on to the client's owner. It counts here too
// while this node keeps the timer, because the owner did not answer before.
func (t *Tracker) Forwarded(svc naming.ServiceKey, publisher string) {
	if t.find(key{svc, publisher}) != nil && t.store.OwnsTimer(svc, publisher) {
		_, _ = t.Heartbeat(svc, publisher, 0) // fails only if the store does not run
	}
}

// Adopt starts the heartbeat timer of a client that this node now owns. It does not block.
func (t *Tracker) Adopt(svc naming.ServiceKey, publisher string, i *naming.Registration) {
	adopted := time.Now()
	t.timers.At(adopted, func(time.Time) {
		h := t.lock(key{svc, publisher})
		defer h.mu.Unlock()
		h.adopted = int64(adopted.Sub(t.begin))
		h.pausedBefore, _ = t.timers.Paused()
		h.planLocked(adopted.Add(firstTimeout(i)))
	})
}

// LastHeartbeat returns when the client last registered or sent a heartbeat to this node;
// the zero time if it never did.
func (t *Tracker) LastHeartbeat(svc naming.ServiceKey, publisher string) time.Time {
	if h := t.find(key{svc, publisher}); h != nil && h.last.Load() != 0 {
		return h.lastReceived()
	}
	return time.Time{}
}

// Review examines a client after a change that may have shortened its timeouts.
func (t *Tracker) Review(svc naming.ServiceKey, publisher string) {
	h := t.find(key{svc, publisher})
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.dropped {
		h.planLocked(time.Now())
	}
}

// recordLocked notes a heartbeat that came some time ago.
func (h *heartbeat) recordLocked(ago time.Duration) {
	h.pausedBefore, _ = h.tracker.timers.Paused()
	at := int64(time.Since(h.tracker.begin) - ago)
	for {
		last := h.last.Load()
		if at <= last || h.last.CompareAndSwap(last, at) {
			return
		}
	}
}

func (h *heartbeat) lastReceived() time.Time {
	return h.tracker.begin.Add(time.Duration(h.last.Load()))
}

// planLocked has the timers examine the client at a time, unless they do so earlier.
func (h *heartbeat) planLocked(when time.Time) {
	at := max(1, int64(when.Sub(h.tracker.begin)))
	if h.planned != 0 && h.planned <= at {
		return
	}
	h.planned = at
	h.tracker.timers.At(when, func(now time.Time) { h.examine(now, at) })
}

func unhealthyAfter(i *naming.Registration) time.Duration {
	return max(i.BeatTimeout(), naming.MinBeatTime)
}

func deletedAfter(i *naming.Registration) time.Duration {
	return max(i.DeleteTimeout(), naming.MinBeatTime)
}

// firstTimeout is the time from a heartbeat to the first decision. An instance may be
// configured to be removed before it would turn unhealthy.
func firstTimeout(i *naming.Registration) time.Duration {
	return min(unhealthyAfter(i), deletedAfter(i))
}

// retryInterval is the time between two examinations of a client that waits to be removed.
const retryInterval = time.Second

// examine reports a client as unhealthy or expired when its timeout has passed and this node owns it.
// planned identifies the newest call: older ones do nothing.
func (h *heartbeat) examine(now time.Time, planned int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.dropped || h.planned != planned {
		return
	}
	h.planned = 0
	t := h.tracker
	i := t.Published(h.key.service, h.key.publisher)
	if i == nil {
		h.dropLocked()
		return
	}
	last := h.last.Load()
	since := h.silentSinceLocked()
	silent := now.Sub(since)
	effective := t.Effective(h.key.service, i)
	unhealthy, deleted := unhealthyAfter(effective), deletedAfter(effective)
	switch {
	case !t.canExpire(h.key.service, effective):
		h.planLocked(now.Add(unhealthy))
	case silent < min(unhealthy, deleted):
		h.planLocked(since.Add(min(unhealthy, deleted)))
	case !t.store.OwnsTimer(h.key.service, h.key.publisher): // its heartbeats go to another node
		h.dropLocked()
	case silent >= deleted:
		cause := consistency.CauseHeartbeatExpired
		if last == 0 { // it has sent none since its former owner was lost
			cause = consistency.CauseNodeLost
		}
		t.store.Lose(h.key.service, h.key.publisher, consistency.Loss{Cause: cause})
		h.planLocked(now.Add(retryInterval))
	default:
		t.store.MarkUnhealthy(h.key.service, h.key.publisher)
		h.planLocked(since.Add(deleted))
	}
}

// silentSinceLocked returns the time from which the timeouts of the client count. This node may have missed heartbeats
// before it owned the client, and while it was paused.
func (h *heartbeat) silentSinceLocked() time.Time {
	t := h.tracker
	heard := t.begin.Add(time.Duration(max(h.last.Load(), h.adopted)))
	paused, resumed := t.timers.Paused()
	if !resumed.After(heard) {
		return heard
	}
	// Each pause gives a full period, but a process that keeps stalling must not keep dead instances for ever.
	return consistency.Postpone(heard.Add(paused-h.pausedBefore), resumed, consistency.LongestPostponement)
}

// Published returns the instance of an HTTP client in a service, nil if it is not
// registered.
func (t *Tracker) Published(svc naming.ServiceKey, publisher string) *naming.Registration {
	if list := t.store.Published(svc, publisher); len(list) > 0 {
		return list[0]
	}
	return nil
}

// Effective returns the instance with an operator's override applied: its heartbeat
// timeouts count. The cost does not depend on the size of the service.
func (t *Tracker) Effective(svc naming.ServiceKey, i *naming.Registration) *naming.Registration {
	record := t.router.Record(consistency.OverrideKey(svc, i.Key()))
	if record.Version == 0 {
		return i
	}
	var o naming.Override
	if json.Unmarshal(record.Value, &o) != nil { // views ignore an unreadable override too
		return i
	}
	return o.Apply(i)
}

// canExpire reports whether a client that sends no heartbeats expires.
func (t *Tracker) canExpire(svc naming.ServiceKey, i *naming.Registration) bool {
	if t.unchecked.Load() {
		return false
	}
	st, _ := t.router.Stat(svc)
	if !i.BeatsChecked() {
		return false
	}
	serviceExempt := st.Settings != nil && st.Settings.Metadata[naming.MetaClientBeat] == "true"
	return !serviceExempt
}
