package events

import (
	"context"
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

const (
	batchTime = 100 * time.Millisecond // for which the queue fills before it is recorded
	retryTime = time.Second            // between attempts to write to a failing disk, and to find the stores ready
)

// Stores are the data of the node; see [consistency.Router].
type Stores interface {
	Watch(fn func(consistency.Change))
	Ready() error
	Services(namespace string) []naming.ServiceKey
	Service(k naming.ServiceKey) (naming.Service, bool)
	Stat(k naming.ServiceKey) (consistency.Stat, naming.Kind)
	AtAddress(svc naming.ServiceKey, ip string, port int) []consistency.Datum
}

// Heartbeats are the timers of HTTP clients; see package presence.
type Heartbeats interface {
	LastHeartbeat(svc naming.ServiceKey, publisher string) time.Time
	Effective(svc naming.ServiceKey, i *naming.Registration) *naming.Registration
}

// Log has the events of this node, and queries those of all nodes. Safe for concurrent use.
type Log struct {
	node       string
	stores     Stores
	heartbeats Heartbeats
	log        *problem.Reporter
	queue      queue
	files      files // used only by run

	pages    fanout.Question[pageQuestion, page]
	copies   fanout.Question[[]api.Event, []api.Event]
	services fanout.Question[filter, []naming.ServiceKey]
	configs  fanout.Question[filter, []naming.ServiceKey]

	ready    atomic.Bool   // the stores have been ready; set with protected
	loadedCh chan struct{} // closed when the files are read

	mu        sync.Mutex
	store     store
	unwritten []byte                     // lines for the file; at most maxUnwritten bytes
	protected map[naming.ServiceKey]bool // nil until the stores are ready
	followers map[*func(api.Event)]bool
	unsent    []api.Event // to followers
}

// New returns a log that keeps its files in dir. Call it before the stores start.
func New(dir string, stores Stores, heartbeats Heartbeats, nodes *fanout.Nodes, log *problem.Reporter) *Log {
	l := &Log{
		node: nodes.Self(), stores: stores, heartbeats: heartbeats, log: log.With("component", "events"),
		queue: queue{wakeCh: make(chan struct{}, 1)}, files: files{dir: dir, limit: maxFileBytes}, loadedCh: make(chan struct{}),
		store:     store{byID: make(map[uint64]*entry), newest: make(map[facts]*entry), seed: maphash.MakeSeed(), since: time.Now().UnixNano()},
		followers: make(map[*func(api.Event)]bool),
	}
	l.pages = fanout.Register(nodes, "events", l.localPage)
	l.copies = fanout.Register(nodes, "events.copies", l.localCopies)
	l.services = fanout.Register(nodes, "events.services", l.localKeys(serviceOf))
	l.configs = fanout.Register(nodes, "events.configs", l.localKeys(configOf))
	return l
}

// Record adds a fact that is no change of a store. It sets the time, the node and the count, and does
// not block.
func (l *Log) Record(e api.Event) {
	if e.ID == "" {
		e.ID = formatID(rand.Uint64()) //nolint:gosec // no secret
	}
	l.queue.addFact(&e)
}

// Follow calls fn with each new event of this node, in their order, until stop is called. fn must not
// block. A call may still be in progress when stop returns.
func (l *Log) Follow(fn func(api.Event)) (stop func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.followers[&fn] = true
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.followers, &fn)
	}
}

// Run reads the files, and records events until ctx ends. It then writes the remaining ones.
func (l *Log) Run(ctx context.Context) {
	l.load()
	defer l.files.close()
	for ctx.Err() == nil {
		var retryCh <-chan time.Time
		if !l.flush() {
			retryCh = time.After(retryTime)
		}
		select {
		case <-l.queue.wakeCh:
		case <-retryCh:
		case <-ctx.Done():
		}
		select {
		case <-time.After(batchTime):
		case <-ctx.Done():
		}
	}
	l.flush()
}

// load fills the memory from the files. Nothing else uses the store before loadedCh is closed.
func (l *Log) load() {
	defer close(l.loadedCh)
	began := l.store.since
	damaged, err := l.files.read(func(e api.Event) {
		if at := e.Time.UnixNano(); len(l.store.entries) == 0 && at < began {
			l.store.since = at
		}
		l.store.add(&e)
	})
	if damaged > 0 || err != nil {
		problem.Passing(l.log, "some events from before the start cannot be read",
			"dir", l.files.dir, "lines", damaged, "err", err)
	}
}

// flush records the queue, writes the file and calls the followers. It reports whether all work is done.
func (l *Log) flush() (done bool) {
	l.mu.Lock()
	l.drainLocked()
	lines, unsent, ready := l.unwritten, l.unsent, l.ready.Load()
	l.unwritten, l.unsent = nil, nil
	var followers []func(api.Event)
	for fn := range l.followers {
		followers = append(followers, *fn)
	}
	l.mu.Unlock()
	for _, fn := range followers {
		for _, e := range unsent {
			fn(e)
		}
	}
	if len(lines) == 0 {
		return ready
	}
	rest, err := l.files.append(lines)
	problem.EventsUnwritten.Set(l.log, problem.Self(), err)
	if err != nil {
		l.mu.Lock()
		l.unwritten = newestLines(append(rest, l.unwritten...), maxRetried)
		l.mu.Unlock()
	}
	return ready && err == nil
}

// lock locks the log once it has all events so far.
func (l *Log) lock(ctx context.Context) error {
	select {
	case <-l.loadedCh:
	case <-ctx.Done():
		return ctx.Err()
	}
	l.mu.Lock()
	l.drainLocked()
	return nil
}

// drainLocked turns the queue into events.
func (l *Log) drainLocked() {
	items, skipped := l.queue.take()
	l.unwritten = slices.Grow(l.unwritten, min(len(items), maxReused)*usualLineBytes)
	changed := make(map[naming.ServiceKey]bool)
	for n := range items {
		it := &items[n]
		if it.fact != nil {
			l.addLocked(it.fact, it.at)
			continue
		}
		changed[it.change.Service] = true
		if e := l.describe(it); e != nil {
			l.addLocked(e, it.at)
		}
	}
	l.queue.reuse(items)
	for _, e := range append(skipped.events(l.node), l.reviewProtectionLocked(changed, skipped != overflow{})...) {
		e.ID = formatID(rand.Uint64()) //nolint:gosec // no secret
		l.addLocked(&e, time.Now().UnixNano())
	}
}

func (l *Log) addLocked(e *api.Event, at int64) {
	e.Time, e.Node, e.Count = time.Unix(0, at).UTC(), l.node, max(e.Count, 1)
	for _, text := range []*string{&e.Actor, &e.Text, &e.Old, &e.New, &e.Release} {
		*text = clip(*text)
	}
	stored := l.store.add(e)
	if stored == nil {
		return
	}
	if len(l.unwritten) < maxUnwritten {
		l.unwritten = appendLine(l.unwritten, e)
	}
	if len(l.followers) > 0 && len(l.unsent) < maxQueued {
		l.unsent = append(l.unsent, stored.event(l.node))
	}
}
