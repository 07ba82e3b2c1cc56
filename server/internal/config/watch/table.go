// Package watch tells the clients of this node which of their configurations have changed, and knows
// which content each of them has.
//
// # Invariants
//
//   - A notice has no content. The client compares checksums, so that a lost or repeated notice does no harm.
//   - A client is told that its content differs only after the leader has confirmed that this node is up
//     to date, or when a change arrives. One confirmation lasts until the client reports content that it has not
//     read here, because until then it cannot be ahead of this node.
//   - A client that reports checksums and may forget a notice is notified until it reports the current one.
//   - A client may listen to what it may not read. Its notices are withheld until it gets the permission.
//   - A client may listen to a configuration that was never stored in this cluster, because it has not been
//     imported yet. The client gets no notice and keeps its copy.
//
// # Goroutines
//
// A short-lived one repeats notices and forgets closed watchers. It ends with Close. A timer starts it
// when the oldest closed watcher expires.
package watch

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/internal/problem"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// Source has the configurations.
type Source interface {
	// Live returns the live versions of a configuration. stored is also true for a while after its removal.
	// It is called with the lock of the table, and must not block.
	Live(k naming.ServiceKey) (live gray.Set, stored bool)
	// Certain waits until the source has every write that any node has acknowledged.
	Certain(ctx context.Context) error
	// Unknown reports a listener with the checksum of a configuration that is not stored. It is called again after an error.
	Unknown(ctx context.Context, k naming.ServiceKey) error
}

// Table has the listeners of this node. Safe for concurrent use.
type Table struct {
	source  Source
	grace   time.Duration // for which a closed watcher is remembered
	log     *problem.Reporter
	unknown prometheus.Counter
	skipped prometheus.Counter
	expiry  *time.Timer // starts remind when the oldest closed watcher expires

	receivers     []receiver
	verifications atomic.Uint64 // that have begun

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu           sync.Mutex
	entries      map[naming.ServiceKey]*entry
	watches      int
	watchers     map[*Watcher]struct{} // that listen
	serial       uint64                // of the newest one
	departed     departed
	idlePolls    departed            // the long polls that have ended without a change
	unknownUntil time.Time           // the latest end of an absence that had no space
	told         []*watch            // that may have to be told again
	unverified   map[*watch]struct{} // that differ, until the leader confirms that this node is up to date
	withheld     map[*watch]struct{} // that differ, while their clients may not read them
	verified     uint64              // the number of the newest verification that the leader has confirmed
	timing       bool                // remind will run
}

// entry is a configuration with watches.
type entry struct {
	key     naming.ServiceKey
	live    gray.Set
	stored  bool
	watches []*watch
}

// New returns an empty table. reg may be nil.
func New(source Source, grace time.Duration, log *problem.Reporter, reg prometheus.Registerer) *Table {
	t := &Table{
		source: source, grace: grace, log: log,
		entries: make(map[naming.ServiceKey]*entry), watchers: make(map[*Watcher]struct{}),
		unverified: make(map[*watch]struct{}), withheld: make(map[*watch]struct{}),
		unknown: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "rollcall_appconfig_unknown_total",
			Help: "Times that a listener had a configuration that this cluster has never stored. Import it.",
		}),
		skipped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "rollcall_appconfig_skipped_total",
			Help: "Listeners that were skipped because their data ID, group or namespace is invalid.",
		}),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.expiry = time.AfterFunc(grace, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.remindLater()
	})
	if reg != nil {
		reg.MustRegister(t.unknown, t.skipped, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "rollcall_appconfig_listeners", Help: "Configurations that the clients of this node listen to.",
		}, func() float64 {
			t.mu.Lock()
			defer t.mu.Unlock()
			return float64(t.watches)
		}))
	}
	return t
}

// Close stops the goroutine and waits for it.
func (t *Table) Close() {
	t.mu.Lock()
	t.cancel()
	t.mu.Unlock()
	t.wg.Wait()
	t.expiry.Stop()
}

// background runs a function unless the table is closed. The caller holds the lock.
func (t *Table) background(fn func()) {
	if t.ctx.Err() == nil {
		t.wg.Go(fn)
	}
}

// Changed reads a configuration from the source again, and notifies the listeners whose content differs now.
// It visits each listener, so do not call it from a listener of the persistent store.
func (t *Table) Changed(k naming.ServiceKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.entries[k]
	if e == nil {
		return
	}
	old, now := e.live, time.Now()
	e.live, e.stored = t.source.Live(k)
	if e.stored {
		problem.ConfigUnknown.Set(t.log, problem.Config(k), nil)
	}
	sameRules := old.SameRules(e.live)
	for _, x := range e.watches {
		before := old.At(int(x.choice)).Sum
		if !sameRules {
			x.choose()
		}
		if before != x.wanted() {
			x.repeats = 0
			t.tell(x, now)
		}
	}
}

// verify waits until this node is up to date, and then reports the first of the watches that has a checksum for a
// configuration that is not stored. Call it without the lock.
func (t *Table) verify(ctx context.Context, differ []*watch) error {
	number := t.verifications.Add(1)
	if err := t.source.Certain(ctx); err != nil {
		return err
	}
	empty := gray.SumOf("") // some SDKs send this checksum if they have nothing
	t.mu.Lock()
	t.verified = max(t.verified, number)
	n := slices.IndexFunc(differ, func(x *watch) bool { return !x.entry.stored && x.sum.Shown() != "" && x.sum != empty })
	t.mu.Unlock()
	if n < 0 {
		return nil
	}
	return t.source.Unknown(ctx, differ[n].entry.key)
}

// enter returns the entry of a key, a new one if needed.
func (t *Table) enter(k naming.ServiceKey) *entry {
	e := t.entries[k]
	if e == nil {
		e = &entry{key: naming.ServiceKey{Namespace: strings.Clone(k.Namespace), Group: strings.Clone(k.Group), Name: strings.Clone(k.Name)}}
		e.live, e.stored = t.source.Live(k)
		t.entries[e.key] = e
	}
	return e
}

// leave removes an entry without watches.
func (t *Table) leave(e *entry) {
	if len(e.watches) == 0 {
		compactmap.Delete(&t.entries, e.key)
	}
}
