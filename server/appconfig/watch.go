package appconfig

import (
	"context"
	"maps"
	"slices"
	"time"

	"rollcall/naming"
)

// Watcher tells one client which configurations have changed. Use [Store.Watch].
type Watcher struct {
	store *Store
	wake  func()
	may   func(naming.ServiceKey) bool
	// The mutex of the store guards the rest.
	client   *Client // is replaced, never modified
	watches  map[*entry]*watch
	queue    []*watch
	inFlight map[uint64]*watch
	closed   bool
	paused   bool     // it was closed with the answer to a long poll
	serial   uint64   // 0: it has not listened yet
	since    int64    // of the first Listen, in Unix nanoseconds
	left     int64    // of Close
	kept     []*watch // after Close
}

// watch is a configuration that a client listens to. There can be a million on a node.
type watch struct {
	watcher *Watcher
	entry   *entry
	seq     uint64 // of the notice that is not acknowledged
	place   int32  // in the entry's watches; -1: it has left them
	sum     sum    // that the client has reported
	toldAt  int64  // in milliseconds
	public  bool   // the client calls the default namespace by its name
	state   state
	dirty   bool // it has changed again since the client was told
	again   bool // the client was told twice
	reading bool // the client was told after its last report, so it may have any content
}

// current reports whether the client has the content that it would get.
func (x *watch) current() bool { return !x.reading && x.sum == x.wanted() }

// wanted returns the checksum of the content that the client would get.
func (x *watch) wanted() sum { return x.entry.head.choose(x.watcher.client).Sum }

type state uint8

const (
	silent   state = iota
	queued         // for the connection
	told           // and the client has not listened again
	acked          // the same, but it has the notice
	withheld       // until the client may read the configuration
)

const (
	tellInterval   = time.Second      // between two notices, unless the client listens again
	ackTime        = 3 * time.Second  // after which a notice is repeated once
	remindInterval = tellInterval / 4 // between two looks at what was told
)

// Known is a configuration as a client has it.
type Known struct {
	Key    naming.ServiceKey
	Public bool // the client calls the default namespace public, and not by a blank name
	MD5    string
	Unsure bool // the client does not know what it has
	Denied bool // the client may not read it at present
}

// Watch returns a watcher for one client. wake is called, with a lock held, when Next has something.
// may reports whether the client may read a configuration by now; it is asked for withheld notices.
func (s *Store) Watch(wake func(), may func(naming.ServiceKey) bool) *Watcher {
	return &Watcher{store: s, wake: wake, may: may, client: new(Client), watches: make(map[*entry]*watch), inFlight: make(map[uint64]*watch)}
}

// Identify says which gray releases match the client. Call it before Listen.
func (w *Watcher) Identify(c Client) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	w.client = &c
}

// Listen starts to watch configurations, or updates the client's checksums of watched ones. It returns
// those that differ. Of a denied one the client is notified once it may read it.
func (w *Watcher) Listen(ctx context.Context, known []Known) []Known {
	s := w.store
	s.mu.Lock()
	if w.serial == 0 && !w.closed {
		s.serial++
		w.serial, w.since, s.watchers[w] = s.serial, time.Now().UnixNano(), struct{}{}
	}
	var differ []*watch
	var changed []Known
	at := make(map[*watch]Known)
	for _, k := range known {
		if w.closed {
			break
		}
		x := w.add(s.enter(k.Key), k)
		_, twice := at[x]
		switch {
		case twice || x.current() && !k.Unsure:
		case k.Denied:
			s.withhold(x)
		default:
			differ, at[x] = append(differ, x), k
		}
	}
	s.mu.Unlock()
	if len(differ) == 0 {
		return nil
	}
	err := s.certain(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range differ {
		k := at[x]
		switch {
		case k.Unsure && err == nil:
		case x.current() || w.watches[x.entry] != x: // equal by now, or ended
			continue
		case err != nil: // compare again when there is a leader
			s.unverified[x] = struct{}{}
			s.remindLater()
			continue
		case s.missing(x):
			continue
		}
		changed = append(changed, k)
	}
	return changed
}

// missing reports whether a client has a configuration that was never here.
func (s *Store) missing(x *watch) bool {
	if x.entry.head != nil {
		return false
	}
	s.unknown.Inc()
	if s.notices.Allow() {
		s.log.Warn("a client has a configuration that was never here: it keeps it. Was everything imported?", "dataId", x.entry.key.Name, "group", x.entry.key.Group, "namespace", x.entry.key.Namespace)
	}
	return true
}

// add makes the client listen to an entry.
func (w *Watcher) add(e *entry, k Known) *watch {
	x := w.watches[e]
	if x == nil {
		x = &watch{watcher: w, entry: e, place: int32(len(e.watches))} //nolint:gosec // there are fewer
		w.watches[e] = x
		e.watches = append(e.watches, x)
		w.store.watches++
	}
	delete(w.store.withheld, x)
	x.sum, x.public, x.state, x.dirty, x.again, x.reading = parseSum(k.MD5), k.Public, silent, false, false, false
	return x
}

// LenWith returns the number of configurations that would be watched after Listen.
func (w *Watcher) LenWith(known []Known) int {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	n := len(w.watches)
	for _, k := range known {
		if w.watches[w.store.entries[k.Key]] == nil {
			n++
		}
	}
	return n
}

// Forget ends watches.
func (w *Watcher) Forget(known []Known) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	for _, k := range known {
		if x := w.watches[w.store.entries[k.Key]]; x != nil {
			w.end(x)
			w.store.unlink(x)
		}
	}
}

// end stops the notices of a watch.
func (w *Watcher) end(x *watch) {
	delete(w.watches, x.entry)
	delete(w.inFlight, x.seq)
	delete(w.store.withheld, x)
	delete(w.store.unverified, x)
	w.store.watches--
	x.state = silent
}

// unlink removes an ended watch from its entry.
func (s *Store) unlink(x *watch) {
	all, last := x.entry.watches, len(x.entry.watches)-1
	all[x.place], all[last].place = all[last], x.place
	all[last], x.entry.watches, x.place = nil, all[:last], -1
	s.leave(x.entry)
}

// Next returns the next configuration that has changed. seq is the number of the notice for Ack.
func (w *Watcher) Next(seq func() uint64) (k Known, n uint64, ok bool) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	for len(w.queue) > 0 {
		x := w.queue[0]
		w.queue = w.queue[1:]
		if x.state != queued || w.watches[x.entry] != x {
			continue
		}
		if x.current() { // it was changed back
			x.state = silent
			continue
		}
		delete(w.inFlight, x.seq)
		n = seq()
		x.state, x.toldAt, x.seq = told, time.Now().UnixMilli(), n
		x.reading = true
		w.inFlight[n] = x
		w.store.told = append(w.store.told, x)
		w.store.remindLater()
		return Known{Key: x.entry.key, Public: x.public}, n, true
	}
	return k, 0, false
}

// Ack records that the client has received a notice. It reports whether there is one with this number.
func (w *Watcher) Ack(seq uint64) bool {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	x := w.inFlight[seq]
	if x == nil {
		return false
	}
	delete(w.inFlight, seq)
	if x.state == told {
		x.state = acked
	}
	return true
}

// tell queues a notice, unless the client has one already and has not looked yet.
func (s *Store) tell(x *watch, now time.Time) {
	switch {
	case x.watcher.closed || x.current() || x.state == queued || x.state == withheld:
		return
	case x.state != silent && now.Sub(time.UnixMilli(x.toldAt)) < tellInterval:
		x.dirty = true
		return
	}
	x.state, x.dirty = queued, false
	x.watcher.queue = append(x.watcher.queue, x)
	x.watcher.wake()
}

// remindLater starts remind after a while, unless it will run already.
func (s *Store) remindLater() {
	if !s.timing {
		s.timing = true
		s.background(func() {
			select {
			case <-time.After(remindInterval):
				s.remind()
			case <-s.ctx.Done():
			}
		})
	}
}

// remind repeats notices, and compares the unverified watches again once there is a leader.
func (s *Store) remind() {
	s.release()
	for s.sweep() {
	}
	s.mu.Lock()
	unverified := slices.Collect(maps.Keys(s.unverified))
	s.mu.Unlock()
	if len(unverified) > 0 && s.certain(s.ctx) != nil {
		unverified = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for _, x := range unverified {
		if _, open := s.unverified[x]; open && !x.current() && !s.missing(x) {
			s.tell(x, now)
		}
		delete(s.unverified, x)
	}
	s.told = slices.DeleteFunc(s.told, func(x *watch) bool {
		since := now.Sub(time.UnixMilli(x.toldAt))
		switch {
		case x.state != told && x.state != acked:
			return true
		case x.dirty && since >= tellInterval:
			s.tell(x, now)
			return true
		case since < ackTime:
			return false
		case x.state == told && !x.again:
			x.again = true
			s.tell(x, now)
		}
		return true
	})
	if s.timing = false; len(s.told)+len(s.unverified)+len(s.withheld)+len(s.departed.fresh) > 0 {
		s.remindLater()
	}
}
