package appconfig

import (
	"maps"
	"slices"
	"time"

	"rollcall/naming"
)

const (
	// Absence is how long every closed watcher stays among the listeners. Its client may be between two
	// long polls, or on its way to another node.
	Absence = 3 * time.Second
	// Remembered is how long one stays that has not confirmed a change.
	Remembered = 15 * time.Minute

	maxDeparted   = 1 << 20 // watches that are remembered, about 70 MB
	watcherWeight = 3       // size of a closed watcher, in watches
	listenerBatch = 1024    // watches that are read while the lock is held
)

// departed are the closed watchers that still have watches in their entries, the oldest first.
type departed struct {
	fresh, kept []*Watcher // within [Absence], and after it
	weight      int        // of kept
	forgotten   int64      // when the last one was closed that had to give way
}

// Close ends all watches.
func (w *Watcher) Close() { w.close(false) }

// Pause is Close for a long poll that is answered, so that its client is expected to poll again.
func (w *Watcher) Pause() { w.close(true) }

func (w *Watcher) close(paused bool) {
	s := w.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if w.closed {
		return
	}
	w.closed, w.paused, w.left = true, paused, time.Now().UnixNano()
	w.kept = slices.Collect(maps.Values(w.watches))
	for _, x := range w.kept {
		denied := x.state == withheld
		w.end(x)
		if x.reading = !x.current(); denied {
			x.state = withheld
		}
	}
	w.watches, w.inFlight, w.queue, w.wake = nil, nil, nil, nil
	delete(s.watchers, w)
	if len(w.kept) > 0 {
		s.departed.fresh = append(s.departed.fresh, w)
		s.remindLater()
	}
}

// sweep drops the watches of one closed watcher that are of no further use. It returns false if none is due.
func (s *Store) sweep() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, now := &s.departed, time.Now().UnixNano()
	switch {
	case len(d.kept) > 0 && (d.weight > maxDeparted || now-d.kept[0].left > int64(Remembered)):
		w := d.kept[0]
		d.kept[0], d.kept, d.weight, d.forgotten = nil, d.kept[1:], d.weight-len(w.kept)-watcherWeight, w.left
		for _, x := range w.kept {
			s.unlink(x)
		}
	case len(d.fresh) > 0 && now-d.fresh[0].left >= int64(Absence):
		w := d.fresh[0]
		d.fresh[0], d.fresh = nil, d.fresh[1:]
		w.kept = slices.Clone(slices.DeleteFunc(w.kept, func(x *watch) bool {
			// The last poll of a client that has ended is the evidence that it came back after earlier ones.
			if x.reading || w.paused && !x.current() || w.client.Polls && !w.paused {
				return false
			}
			s.unlink(x)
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
	*Client
	Serial      uint64 // identifies its watcher on this node
	Since, Left int64  // Unix nanoseconds; Left is 0 while it listens
	Paused      bool   // see [Watcher.Pause]
	Told        bool   // it was notified after its last report, or has left with an outdated content
	Denied      bool   // its notice is withheld

	has    sum
	wanted live
}

// Current reports whether the client has confirmed the content that it would get.
func (l *Listener) Current() bool { return !l.Told && l.has == l.wanted.Sum }

// MD5 returns the checksum that the client has reported last; empty: it has no content, or sent no checksum.
func (l *Listener) MD5() string { return l.has.shown() }

// Wanted returns the version that the client would get; the number 0 if there is none.
func (l *Listener) Wanted() (number int64, md5 string) { return l.wanted.Number, l.wanted.Sum.shown() }

// Rule returns the rule of the gray release that applies to the client.
func (l *Listener) Rule() Rule { return l.wanted.Rule }

func (s sum) shown() string {
	if s == (sum{}) || s == unsure {
		return ""
	}
	return s.String()
}

// Basis is the state of a configuration with which [Store.Listeners] has compared.
type Basis struct {
	Last      int64 // the highest number of a version
	Forgotten int64 // listeners that have left up to this time may be absent; in Unix nanoseconds
}

// Listeners visits the listeners of a configuration, without holding a lock. The argument of visit is reused.
func (s *Store) Listeners(k naming.ServiceKey, visit func(*Listener)) (b Basis, err error) {
	c, err := s.load(k)
	if err != nil {
		return b, err
	}
	b.Last = c.Last
	var all []*watch
	s.mu.Lock()
	if e := s.entries[k]; e != nil {
		all = slices.Clone(e.watches)
	}
	s.mu.Unlock()
	batch := make([]Listener, 0, min(len(all), listenerBatch))
	for part := range slices.Chunk(all, listenerBatch) {
		batch = batch[:0]
		s.mu.Lock()
		for _, x := range part {
			if w := x.watcher; x.place >= 0 {
				batch = append(batch, Listener{
					Client: w.client, Serial: w.serial, Since: w.since, Left: w.left, Paused: w.paused, Told: x.reading, Denied: x.state == withheld, has: x.sum,
				})
			}
		}
		s.mu.Unlock()
		for n := range batch {
			batch[n].wanted = c.choose(batch[n].Client)
			visit(&batch[n])
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	b.Forgotten = s.departed.forgotten
	return b, nil
}

// Listened visits each configuration that each of the selected clients listens to, with the checksum of
// [Listener.MD5]. It holds no lock meanwhile.
func (s *Store) Listened(selects func(*Client) bool, visit func(k naming.ServiceKey, md5 string)) {
	s.mu.Lock()
	watchers := slices.AppendSeq(make([]*Watcher, 0, len(s.watchers)), maps.Keys(s.watchers))
	s.mu.Unlock()
	for _, w := range watchers {
		s.mu.Lock()
		client := w.client
		s.mu.Unlock()
		if !selects(client) {
			continue
		}
		s.mu.Lock()
		watches := make([]watch, 0, len(w.watches))
		for _, x := range w.watches {
			watches = append(watches, *x)
		}
		s.mu.Unlock()
		for _, x := range watches {
			visit(x.entry.key, x.sum.shown())
		}
	}
}
