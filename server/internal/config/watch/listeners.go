package watch

import (
	"context"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

const (
	// Absence is how long every closed watcher stays among the listeners. Its client may be between two
	// long polls, or on its way to another node.
	Absence = api.ListenerAbsence
	// Remembered is how long one stays that has not confirmed a change.
	Remembered = 15 * time.Minute

	maxDeparted   = 1 << 20 // watches that are remembered, about 70 MB
	watcherWeight = 3       // size of a closed watcher, in watches
	listenerBatch = 1024    // watches that are read while the lock is held
)

// departed are the closed watchers that still have watches in their entries, the oldest first.
type departed struct {
	fresh, kept []*Watcher // within [Absence], and after it
	unchecked   []*Watcher // those of fresh that checkDeparted has not seen
	weight      int        // of kept
	forgotten   int64      // when the last one was closed that had to give way
}

// Close ends all watches.
func (w *Watcher) Close() { w.close(false) }

// Pause is Close for a long poll that is answered, so that its client is expected to poll again.
func (w *Watcher) Pause() { w.close(true) }

func (w *Watcher) close(paused bool) {
	t := w.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if w.closed {
		return
	}
	w.closed, w.paused, w.left = true, paused, time.Now().UnixNano()
	w.kept = slices.Collect(maps.Values(w.watches))
	for _, x := range w.kept {
		denied := x.state == withheld
		w.end(x)
		// The answer to a recent read may be lost with the connection.
		recent := x.read && time.Since(time.UnixMilli(x.toldAt)) < ackTime
		x.reading, x.read = recent || !x.proven() || x.sum != x.wanted(), false
		if denied {
			x.state = withheld
		}
	}
	w.watches, w.inFlight, w.queue, w.wake = nil, nil, nil, nil
	delete(t.watchers, w)
	if len(w.kept) > 0 {
		t.departed.fresh = append(t.departed.fresh, w)
		t.departed.unchecked = append(t.departed.unchecked, w)
		t.remindLater()
	}
}

// checkDeparted marks the watchers that have just closed as unsure, unless the leader confirms that this node is up to
// date. On a partitioned node, a client looks current with an outdated content.
func (t *Table) checkDeparted() {
	t.mu.Lock()
	closed := t.departed.unchecked
	t.departed.unchecked = nil
	t.mu.Unlock()
	if len(closed) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(t.ctx, tellInterval) // notices are not repeated meanwhile
	defer cancel()
	unsure := t.source.Certain(ctx) != nil
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range closed {
		w.unsure = unsure
	}
}

// sweep drops the watches of one closed watcher that are of no further use. It returns false if none is due.
func (t *Table) sweep() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	d, now := &t.departed, time.Now().UnixNano()
	switch {
	case len(d.kept) > 0 && (d.weight > maxDeparted || now-d.kept[0].left > int64(Remembered)):
		w := d.kept[0]
		d.kept[0], d.kept, d.weight, d.forgotten = nil, d.kept[1:], d.weight-len(w.kept)-watcherWeight, w.left
		for _, x := range w.kept {
			t.unlink(x)
		}
	case len(d.fresh) > 0 && now-d.fresh[0].left >= int64(Absence):
		w := d.fresh[0]
		d.fresh[0], d.fresh = nil, d.fresh[1:]
		w.kept = slices.Clone(slices.DeleteFunc(w.kept, func(x *watch) bool {
			mayBeOutdated := x.reading || w.unsure
			// The last poll of a client that has ended is the evidence that it came back after earlier ones.
			if mayBeOutdated || w.paused && !x.current() || w.client.Polls && !w.paused {
				return false
			}
			t.unlink(x)
			return true
		}))
		if len(w.kept) > 0 {
			d.kept, d.weight = append(d.kept, w), d.weight+len(w.kept)+watcherWeight
		}
	default:
		return false
	}
	return true
}

// Listener is a client of this node that listens to a configuration, or did a short time ago.
type Listener struct {
	*gray.Client
	Serial      uint64 // identifies its watcher on this node
	Since, Left int64  // Unix nanoseconds; Left is 0 while it listens
	Paused      bool   // see [Watcher.Pause]
	Told        bool   // it was notified after its last report or read, or has left with an outdated content
	Denied      bool   // its notice is withheld
	Unsure      bool   // it has left while this node may have lacked a change

	has    gray.Sum
	wanted gray.Live
}

// Current reports whether the client has confirmed the content that it would get.
func (l *Listener) Current() bool { return !l.Told && l.has == l.wanted.Sum }

// MD5 returns the checksum that the client has reported or read last; empty: it has no content, or sent no checksum.
func (l *Listener) MD5() string { return l.has.Shown() }

// Wanted returns the version that the client would get; the number 0 if there is none.
func (l *Listener) Wanted() (number int64, md5 string) { return l.wanted.Number, l.wanted.Sum.Shown() }

// Rule returns the rule of the gray release that applies to the client.
func (l *Listener) Rule() gray.Rule { return l.wanted.Rule }

// Listeners visits the listeners of a configuration and compares them with some live versions, without holding
// a lock. The argument of visit is reused. Listeners that have left up to the returned time, in Unix
// nanoseconds, may be absent.
func (t *Table) Listeners(k naming.ServiceKey, live gray.Set, visit func(*Listener)) (forgotten int64) {
	var all []*watch
	t.mu.Lock()
	if e := t.entries[k]; e != nil {
		all = slices.Clone(e.watches)
	}
	t.mu.Unlock()
	batch := make([]Listener, 0, min(len(all), listenerBatch))
	for part := range slices.Chunk(all, listenerBatch) {
		batch = batch[:0]
		t.mu.Lock()
		for _, x := range part {
			if w := x.watcher; x.place >= 0 {
				batch = append(batch, Listener{
					Client: w.client, Serial: w.serial, Since: w.since, Left: w.left, Paused: w.paused, Told: !x.proven(), Denied: x.state == withheld, has: x.sum,
					Unsure: w.unsure,
				})
			}
		}
		t.mu.Unlock()
		for n := range batch {
			batch[n].wanted = live.Choose(batch[n].Client)
			visit(&batch[n])
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.departed.forgotten
}

// Listened visits each configuration that each of the selected clients listens to, with the checksum of
// [Listener.MD5]. It holds no lock meanwhile.
func (t *Table) Listened(selects func(*gray.Client) bool, visit func(k naming.ServiceKey, md5 string)) {
	t.mu.Lock()
	watchers := slices.AppendSeq(make([]*Watcher, 0, len(t.watchers)), maps.Keys(t.watchers))
	t.mu.Unlock()
	for _, w := range watchers {
		t.mu.Lock()
		client := w.client
		t.mu.Unlock()
		if !selects(client) {
			continue
		}
		t.mu.Lock()
		watches := make([]watch, 0, len(w.watches))
		for _, x := range w.watches {
			watches = append(watches, *x)
		}
		t.mu.Unlock()
		for _, x := range watches {
			visit(x.entry.key, x.sum.Shown())
		}
	}
}
