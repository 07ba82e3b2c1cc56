package watch

import (
	"maps"
	"slices"
	"time"

	"rollcall/push"
)

// Limits of the closed watchers that a table remembers, in watches.
const (
	maxDeparted   = 1 << 20 // about 70 MB
	maxIdlePolls  = 1 << 16 // each answer for a wait lists them
	watcherWeight = 3       // size of a closed watcher
)

// departed is a queue of closed watchers that still have watches in their entries, the oldest first.
type departed struct {
	watchers []*Watcher
	weight   int
}

// Close is [Watcher.Leave] for a client that was lost just now.
func (w *Watcher) Close() { w.Leave(push.Departure{}) }

// Leave ends all watches. They stay among the listeners for the grace period.
func (w *Watcher) Leave(d push.Departure) { w.close(d, false) }

// Pause is Close for a long poll that is answered, so that its client is expected to poll again.
func (w *Watcher) Pause() { w.close(push.Departure{}, true) }

func (w *Watcher) close(d push.Departure, paused bool) {
	t := w.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if w.closed {
		return
	}
	w.closed = true
	w.paused = paused
	w.absence = new(d.Absence(t.grace))
	w.kept = slices.Collect(maps.Values(w.watches))
	for _, x := range w.kept {
		w.endWithClient(x)
	}
	w.watches = nil
	w.inFlight = nil
	w.queue = nil
	w.wake = nil
	delete(t.watchers, w)
	if len(w.kept) == 0 {
		return
	}
	changed := slices.ContainsFunc(w.kept, func(x *watch) bool { return x.reading })
	if w.client.Polls && !changed { // its client may have abandoned the poll at any time
		w.absence.Heard = w.since
	}
	queue := &t.departed
	if paused && !changed {
		queue = &t.idlePolls
	}
	queue.watchers = append(queue.watchers, w)
	queue.weight += w.weight()
	t.remindLater()
}

// endWithClient ends a watch, and records whether its client may have another content than the wanted one.
func (w *Watcher) endWithClient(x *watch) {
	denied := x.state == withheld
	w.end(x)
	// The answer to a recent read may be lost with the connection.
	recent := x.read && time.Since(time.UnixMilli(x.toldAt)) < ackTime
	x.reading = recent || !x.proven() || x.sum != x.wanted()
	x.read = false
	if denied {
		x.state = withheld
	}
}

func (w *Watcher) weight() int { return len(w.kept) + watcherWeight }

// sweep forgets one closed watcher that has expired or has no space. It returns false if there is none.
func (t *Table) sweep() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if w := t.dropOldest(&t.departed, maxDeparted); w != nil {
		if w.absence.Until.After(t.unknownUntil) {
			t.unknownUntil = w.absence.Until
		}
		return true
	}
	// Every polling client ends an idle poll twice a minute. If a lack of space for those made waits fail, none
	// would ever succeed on a large node.
	return t.dropOldest(&t.idlePolls, maxIdlePolls) != nil
}

// dropOldest removes and returns the first watcher of a queue if that is due; otherwise nil.
func (t *Table) dropOldest(queue *departed, maxWeight int) *Watcher {
	if len(queue.watchers) == 0 {
		return nil
	}
	w := queue.watchers[0]
	if queue.weight <= maxWeight && time.Since(w.absence.Left) < t.grace {
		return nil
	}
	queue.watchers[0] = nil
	queue.watchers = queue.watchers[1:]
	queue.weight -= w.weight()
	for _, x := range w.kept {
		t.unlink(x)
	}
	return w
}

// scheduleSweep sets the timer for the next closed watcher that expires.
func (t *Table) scheduleSweep() {
	var expiries []time.Duration
	for _, queue := range []*departed{&t.departed, &t.idlePolls} {
		if len(queue.watchers) > 0 {
			expiries = append(expiries, t.grace-time.Since(queue.watchers[0].absence.Left))
		}
	}
	if len(expiries) > 0 {
		t.expiry.Reset(slices.Min(expiries))
	}
}
