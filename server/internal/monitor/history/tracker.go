package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

const (
	interval = time.Second // between two rounds

	maxDepartures = 100_000 // in all services
	maxGone       = 2000    // services without instances and without callers whose history is kept
)

var errFull = errors.New("too many instances have ended")

// Follower shares the queue and the goroutine of a tracker.
type Follower interface {
	// Changed receives each change of a service, unless the queue has overflowed. It must not wait, or call the tracker.
	Changed(c *consistency.Change, at time.Time)
	// Step runs about once a second. It may ask other nodes.
	Step(ctx context.Context)
}

type services = map[naming.ServiceKey]*service

// Tracker keeps the history at one node. Safe for concurrent use.
type Tracker struct {
	router     *consistency.Router
	clients    Clients
	log        *problem.Reporter
	file       string
	started    time.Time
	queue      queue
	followers  []Follower
	askBegan   fanout.Question[struct{}, time.Time]
	askPage    fanout.Question[naming.ServiceKey, []byte]
	askDismiss fanout.Question[naming.ServiceKey, bool]
	askOutages fanout.Question[outageQuestion, []Report]

	// Only the goroutine uses these.
	expired, saved, synced, swept time.Time
	uncalled                      map[naming.ServiceKey]time.Time // since when a record has had no callers

	mu           sync.Mutex // writers never wait for it
	began        time.Time  // of the history, perhaps at another node; zero: it is not loaded yet
	copied       time.Time  // when a peer was asked for it; it has the changes up to then
	gaps         []gap
	all          services
	changed      services                 // since they were counted
	departed     services                 // with departures
	unmatched    services                 // see [Tracker.Unmatched]
	empty        services                 // without an instance in traffic
	departures   int                      // in all services
	gone         int                      // at least the number of services that count toward maxGone
	moved        map[consistency.Key]bool // the instances whose clients have just reconnected
	publications map[Version]*publication
	recipients   int                          // the size of all audiences
	records      map[naming.ServiceKey]record // nil: they must be read again
	unsynced     bool                         // an outage has begun, changed or ended since the records were written
	saveAfter    time.Duration                // the last save
	paged        []naming.ServiceKey          // sorted for the pages that are being read

	reported map[naming.ServiceKey]time.Time // when a service last had both an incident and callers; guarded by mu
	agreed   map[naming.ServiceKey]time.Time // see [page]; for these services it replaces copied; guarded by mu
}

// New returns a tracker that keeps its history in file. Connect [Tracker.Watch] before the stores start.
func New(file string, router *consistency.Router, clients Clients, nodes *fanout.Nodes, log *problem.Reporter) *Tracker {
	t := &Tracker{
		router: router, clients: clients, log: log.With("component", "history"), file: file, started: time.Now(),
		queue: queue{wakeCh: make(chan struct{}, 1)}, saveAfter: saveInterval,
		all: services{}, changed: services{}, departed: services{}, unmatched: services{}, empty: services{},
		publications: make(map[Version]*publication), moved: make(map[consistency.Key]bool),
		reported: make(map[naming.ServiceKey]time.Time),
	}
	t.askBegan = fanout.Register(nodes, "history", t.localBegan)
	t.askPage = fanout.Register(nodes, "history.page", t.localPage)
	t.askDismiss = fanout.Register(nodes, "history.dismiss", t.dismissHere)
	t.askOutages = fanout.Register(nodes, "outages", func(_ context.Context, q outageQuestion) ([]Report, error) {
		return t.reports(q), nil
	})
	return t
}

// Follow adds parts that the goroutine of the tracker calls. Call it before Run.
func (t *Tracker) Follow(followers ...Follower) { t.followers = append(t.followers, followers...) }

// Run follows the changes of the stores until ctx ends.
func (t *Tracker) Run(ctx context.Context) {
	if !t.load(ctx) {
		return
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-t.queue.wakeCh:
			t.mu.Lock()
			t.drainLocked()
			t.mu.Unlock()
		case <-ticker.C:
			t.round(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// Close saves the history after Run has returned. If ctx ends first, the previous file stays.
func (t *Tracker) Close(ctx context.Context) {
	if t.saved.IsZero() { // it was never loaded
		return
	}
	if err := errors.Join(t.store(), t.save(ctx)); err != nil {
		problem.Passing(t.log, "the history of services was not saved at the shutdown", "err", err)
	}
}

func (t *Tracker) round(ctx context.Context) {
	t.lockCurrent()
	now := time.Now()
	if now.Sub(t.expired) >= time.Minute {
		t.expired = now
		t.expireLocked(now)
	} else if t.gone > maxGone {
		t.forgetGoneLocked(now)
	}
	var full error
	if t.departures >= maxDepartures {
		full = errFull
	}
	syncDue, saveDue := t.unsynced || now.Sub(t.synced) >= syncInterval, now.Sub(t.saved) >= t.saveAfter
	t.unsynced = false
	t.mu.Unlock()

	problem.HistoryFull.Set(t.log, problem.Self(), full, "limit", maxDepartures)
	for _, f := range t.followers {
		f.Step(ctx)
	}
	if syncDue && t.router.Ready() == nil {
		t.synced = now
		problem.OutagesUnwritten.Set(t.log, problem.Self(), errors.Join(t.store(), t.sweep(ctx)))
	}
	if saveDue {
		if err := t.save(ctx); ctx.Err() == nil {
			problem.HistoryUnwritten.Set(t.log, problem.Self(), err)
		}
	}
}

// lockCurrent locks the tracker and brings it up to date, so that a reader sees every write that has returned.
func (t *Tracker) lockCurrent() {
	t.mu.Lock()
	if t.began.IsZero() {
		t.records = nil
		return
	}
	t.drainLocked()
	if len(t.changed) > 0 {
		for k, s := range t.changed {
			t.countLocked(k, s)
		}
		t.changed = services{} // a map never shrinks
	}
}

// Flush returns when the followers have received all changes so far.
func (t *Tracker) Flush() {
	t.lockCurrent()
	t.mu.Unlock()
}

// expireLocked forgets what is too old to be judged.
func (t *Tracker) expireLocked(now time.Time) {
	t.gaps = slices.DeleteFunc(t.gaps, func(g gap) bool { return now.Sub(g.To) > day })
	for k, s := range t.empty {
		if s.isDown() && (!s.gone || t.Called(k)) {
			s.needed, s.called = now.Sub(t.started), s.gone
		} else if now.Sub(t.started)-s.needed >= retention {
			s.Removal = ""
			if now.Sub(s.Emptied) > day {
				t.forgetServiceLocked(k)
			} else if !t.isStoredLocked(k) && s.last((*departure).isCrash) == nil {
				s.Departures, s.index = nil, nil
			}
		}
	}
	t.forgetGoneLocked(now)
	t.departures = 0
	compactmap.DeleteFunc(&t.departed, func(_ naming.ServiceKey, s *service) bool {
		s.expireDepartures(now)
		t.departures += len(s.Departures)
		return len(s.Departures) == 0
	})
	t.expirePublicationsLocked(now)
}

// isStoredLocked reports whether a service has a stored outage, which means that it has callers at some node.
func (t *Tracker) isStoredLocked(k naming.ServiceKey) bool {
	_, stored := t.recordsLocked()[k]
	return stored
}

// forgetGoneLocked keeps the history of at most maxGone services that have neither instances nor callers. It prefers
// those that have just had callers, then those that have lived longest, and then the newest. So a client that floods the
// registry with names displaces only its own.
func (t *Tracker) forgetGoneLocked(now time.Time) {
	type candidate struct {
		key   naming.ServiceKey
		worth time.Duration
		*service
	}
	var all []candidate
	for k, s := range t.empty {
		switch {
		case !s.gone:
		case t.isStoredLocked(k) || t.Called(k):
			s.called = true
		case s.called && now.Sub(t.started)-s.needed < retention:
			all = append(all, candidate{k, 2 * retention, s})
		default:
			lived := s.Emptied.Sub(t.started) - s.born
			all = append(all, candidate{k, min(lived, retention).Truncate(interval), s})
		}
	}
	t.gone = min(len(all), maxGone)
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Or(cmp.Compare(b.worth, a.worth), b.Emptied.Compare(a.Emptied)) })
	for _, c := range all[t.gone:] {
		t.forgetServiceLocked(c.key)
	}
}

func (t *Tracker) forgetServiceLocked(k naming.ServiceKey) {
	t.departures -= len(t.all[k].Departures)
	for _, index := range []*services{&t.all, &t.empty, &t.departed, &t.unmatched} {
		compactmap.Delete(index, k)
	}
}
