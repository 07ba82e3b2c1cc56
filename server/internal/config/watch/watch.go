package watch

import (
	"context"
	"slices"
	"time"

	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/request/agent"
)

// Watcher tells one client which configurations have changed. Use [Table.Watch].
type Watcher struct {
	table *Table
	wake  func()
	may   func(naming.ServiceKey) bool
	// The mutex of the table guards the rest.
	client        *gray.Client // is replaced, never modified
	watches       map[*entry]*watch
	queue         []*watch
	inFlight      map[uint64]*watch
	reports       bool   // see [agent.SDK.ReportsChecksum]
	keepsNotices  bool   // see [agent.SDK.KeepsNotices]
	erasesNotices bool   // see [agent.SDK.ErasesNotices]
	syncedAt      int64  // of the last Listen without a difference, in milliseconds
	reportedAfter uint64 // the verifications that had begun when it last reported a checksum that was new to this node
	leaving       bool   // after Dismiss
	closed        bool
	paused        bool          // it was closed with the answer to a long poll
	serial        uint64        // 0: it has not listened yet
	since         time.Time     // of the first Listen
	failingSince  time.Time     // see [Listener]
	absence       *push.Absence // after Close
	kept          []*watch      // after Close
}

// watch is a configuration that a client listens to. There can be a million on a node.
type watch struct {
	watcher *Watcher
	entry   *entry
	seq     uint64   // of the notice that is not acknowledged
	place   int32    // in the entry's watches; -1: it has left them
	sum     gray.Sum // that the client has reported or read last
	allowed bool     // the client had the permission at some Listen
	toldAt  int64    // in milliseconds
	public  bool     // the client calls the default namespace by its name
	choice  int8     // position of its version in the entry's live versions; -1: there is none
	state   state
	dirty   bool  // it has changed again since the client was told
	repeats uint8 // of the notice, since the last change or confirmation
	pending bool  // it is in Table.told
	reading bool  // the client was told after its last report, so it may have any content
	read    bool  // sum is that of a read after the last notice and report
}

// current reports whether the client needs no notice. A read does not make it current, because the application may have
// read the configuration without its listener.
func (x *watch) current() bool { return !x.reading && x.sum == x.wanted() }

// proven reports whether sum is evidence of the content that the client has. A client may fail to store what it has
// read, so a read is evidence only if the client reports no checksums: nginx does not listen again.
func (x *watch) proven() bool { return !x.reading || x.read && !x.watcher.reports }

// wanted returns the checksum of the content that the client would get.
func (x *watch) wanted() gray.Sum { return x.entry.live.At(int(x.choice)).Sum }

// choose matches the client against the rules. Call it when either has changed.
func (x *watch) choose() {
	x.choice = int8(x.entry.live.Index(x.watcher.client)) //nolint:gosec // a configuration has at most ten gray releases
}

type state uint8

const (
	silent   state = iota
	queued         // for the connection
	told           // and the client has not listened again
	acked          // the same, but it has the notice
	withheld       // until the client may read the configuration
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
func (t *Table) Watch(wake func(), may func(naming.ServiceKey) bool) *Watcher {
	return &Watcher{table: t, wake: wake, may: may, client: new(gray.Client), watches: make(map[*entry]*watch), inFlight: make(map[uint64]*watch)}
}

// Identify says which gray releases match the client. Call it before Listen.
func (w *Watcher) Identify(c gray.Client) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	sdk := agent.Of(c.Agent)
	w.client, w.reports, w.keepsNotices, w.erasesNotices = &c, sdk.ReportsChecksum, sdk.KeepsNotices, sdk.ErasesNotices
	for _, x := range w.watches {
		x.choose()
	}
}

// Rendered records the result of a renderer's last attempt.
func (w *Watcher) Rendered(failed bool) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	switch {
	case !failed:
		w.failingSince = time.Time{}
	case w.failingSince.IsZero():
		w.failingSince = time.Now()
	}
}

// Listen starts to watch configurations, or updates the client's checksums of watched ones. It returns
// those that differ. Of a denied one the client is notified once it may read it.
func (w *Watcher) Listen(ctx context.Context, known []Known) []Known {
	t := w.table
	t.mu.Lock()
	if w.serial == 0 && !w.closed {
		t.serial++
		w.serial = t.serial
		w.since = time.Now()
		t.watchers[w] = struct{}{}
	}
	var differ []*watch
	var changed []Known
	at := make(map[*watch]Known)
	for _, k := range known {
		if w.closed {
			break
		}
		x := w.add(t.enter(k.Key), k)
		_, twice := at[x]
		switch {
		case twice || x.current() && !k.Unsure:
		case k.Denied:
			t.withhold(x)
		default:
			differ, at[x] = append(differ, x), k
		}
	}
	if len(differ) == 0 {
		w.syncedAt = time.Now().UnixMilli()
		changed = w.erasable()
		t.mu.Unlock()
		return changed
	}
	var err error
	if w.mayBeAhead(differ) {
		t.mu.Unlock()
		err = t.verify(ctx, differ)
		t.mu.Lock()
	}
	defer t.mu.Unlock()
	changed = w.erasable()
	for _, x := range differ {
		k := at[x]
		switch {
		case x.erasable(): // listed already
			continue
		case k.Unsure && err == nil:
		case x.current() || w.watches[x.entry] != x: // equal by now, or ended
			continue
		case err != nil: // compare again when there is a leader
			t.unverified[x] = struct{}{}
			t.remindLater()
			continue
		case t.missing(x):
			continue
		}
		changed = append(changed, k)
		if w.reports && x.state == silent && w.watches[x.entry] == x { // the response is a notice
			x.state = acked
			t.follow(x)
		}
	}
	return changed
}

// mayBeAhead reports whether the client may know more about some watches than this node does. Otherwise a change that
// this node has applied explains their difference, and its listeners need not each wait for the leader.
func (w *Watcher) mayBeAhead(differ []*watch) bool {
	return w.table.verified <= w.reportedAfter || slices.ContainsFunc(differ, func(x *watch) bool { return !x.entry.stored })
}

// missing reports whether a client has a configuration that was never here.
func (t *Table) missing(x *watch) bool {
	if x.entry.stored {
		return false
	}
	t.unknown.Inc()
	k := x.entry.key
	problem.ConfigUnknown.Seen(t.log, problem.Config(k), nil, "dataId", k.Name, "group", k.Group, "namespace", k.Namespace)
	return true
}

// add makes the client listen to an entry.
func (w *Watcher) add(e *entry, k Known) *watch {
	x, sum := w.watches[e], gray.ParseSum(k.MD5)
	if x == nil || x.sum != sum || k.Unsure {
		w.reportedAfter = w.table.verifications.Load()
	}
	if x == nil {
		x = &watch{watcher: w, entry: e, place: int32(len(e.watches))} //nolint:gosec // there are fewer
		x.choose()
		w.watches[e] = x
		e.watches = append(e.watches, x)
		w.table.watches++
	}
	delete(w.table.withheld, x)
	x.sum, x.public, x.state, x.dirty = sum, k.Public, silent, false
	x.reading, x.read = false, false
	if x.current() {
		x.repeats = 0
	}
	x.allowed = x.allowed || !k.Denied
	return x
}

// Watches reports whether the client listens to a configuration.
func (w *Watcher) Watches(k naming.ServiceKey) bool {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	return w.watches[w.table.entries[k]] != nil
}

// LenWith returns the number of configurations that would be watched after Listen.
func (w *Watcher) LenWith(known []Known) int {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	n := len(w.watches)
	for _, k := range known {
		if w.watches[w.table.entries[k.Key]] == nil {
			n++
		}
	}
	return n
}

// Forget ends watches.
func (w *Watcher) Forget(known []Known) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	for _, k := range known {
		if x := w.watches[w.table.entries[k.Key]]; x != nil {
			w.end(x)
			w.table.unlink(x)
		}
	}
}

// end stops the notices of a watch.
func (w *Watcher) end(x *watch) {
	delete(w.watches, x.entry)
	delete(w.inFlight, x.seq)
	delete(w.table.withheld, x)
	delete(w.table.unverified, x)
	w.table.watches--
	x.state = silent
}

// unlink removes an ended watch from its entry.
func (t *Table) unlink(x *watch) {
	all, last := x.entry.watches, len(x.entry.watches)-1
	all[x.place], all[last].place = all[last], x.place
	all[last], x.entry.watches, x.place = nil, all[:last], -1
	t.leave(x.entry)
}

// Next returns the next configuration that has changed. seq is the number of the notice for Ack.
func (w *Watcher) Next(seq func() uint64) (k Known, n uint64, ok bool) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	for len(w.queue) > 0 {
		x := w.queue[0]
		w.queue = w.queue[1:]
		if x.state != queued || w.watches[x.entry] != x {
			continue
		}
		if x.current() && !w.leaving { // it was changed back
			x.state = silent
			continue
		}
		delete(w.inFlight, x.seq)
		n = seq()
		x.state, x.seq = told, n
		x.reading, x.read = !x.current(), false
		w.inFlight[n] = x
		w.table.follow(x)
		return Known{Key: x.entry.key, Public: x.public}, n, true
	}
	return k, 0, false
}

// Ack records that the client has received a notice. It reports whether there is one with this number.
func (w *Watcher) Ack(seq uint64) bool {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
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

// Served records that the client has read a content; md5 is empty if there is none. Unless that confirms the present
// content, or the client reports soon, it gets another notice: the SDK 3.2 for Python would wait for five minutes.
func (w *Watcher) Served(k naming.ServiceKey, md5 string) {
	t := w.table
	t.mu.Lock()
	defer t.mu.Unlock()
	x, sum := w.watches[t.entries[k]], gray.ParseSum(md5)
	if x == nil || x.state == withheld || !x.entry.stored {
		return
	}
	awaitsRead := x.reading && !x.read
	if x.sum == sum && !awaitsRead {
		return
	}
	if x.state == silent {
		x.state = acked
	}
	x.sum, x.reading, x.read = sum, true, true
	t.follow(x)
}

// tell queues a notice, unless the client has one already and has not looked yet.
func (t *Table) tell(x *watch, now time.Time) {
	switch {
	case x.watcher.closed || x.current() || x.state == queued || x.state == withheld:
		return
	case x.state != silent && now.Sub(time.UnixMilli(x.toldAt)) < tellInterval:
		x.dirty = true
		t.remindOf(x)
		return
	}
	x.enqueue()
}

func (x *watch) enqueue() {
	x.state, x.dirty = queued, false
	x.watcher.queue = append(x.watcher.queue, x)
	x.watcher.wake()
}
