package appconfig

import (
	"context"
	"encoding/binary"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/parsing"
	"rollcall/server/internal/config/watch"
	"rollcall/server/internal/request/panics"
)

// The collections of the records.
const (
	Collection         = consistency.CollectionConfigs // heads, by NAMESPACE/GROUP/DATAID
	CollectionVersions = "appconfig-versions"
	CollectionSettings = "appconfig-settings" // by namespace
)

// Records are the persistent records; see [consistency.Router].
type Records interface {
	Record(k consistency.RecordKey) consistency.Record
	Records(svc naming.ServiceKey, collection string) []consistency.Record
	Services(namespace string) []naming.ServiceKey
	UntilUnchanged(ctx context.Context, scope consistency.Scope, write func(*consistency.Tx) error) error
	Current(ctx context.Context) (*consistency.Tx, error)
	Direct() *consistency.Tx
	WaitConsistent(ctx context.Context) error
}

// decider is the [Records] for a change that makes its own decision, or the [consistency.Tx] of a larger one.
type decider interface {
	UntilUnchanged(ctx context.Context, scope consistency.Scope, write func(*consistency.Tx) error) error
	WaitConsistent(ctx context.Context) error
}

// Keys keep the keys that encrypt the records; see [access.Guard]. The derived key is that of legacy records.
type Keys interface {
	datakey.Keys
	Derive(label string) ([]byte, error)
}

// Limits say how much the store keeps. A zero Versions or Age selects the value of [DefaultLimits], and exempts
// the newest five previous versions of each main content from it.
type Limits struct {
	Bytes    int64         // of all versions, as they are stored
	Versions int           // former ones of each configuration, at most [MaxVersions]
	Age      time.Duration // of a former version, since it was replaced
	Grace    time.Duration // for which a listener that has left is remembered
}

// MaxVersions bounds [Limits.Versions], because each publication writes the list of the versions.
const MaxVersions = 1000

// DefaultLimits returns the default values. A node without settings leaves Versions and Age zero; see [Limits].
func DefaultLimits() Limits {
	return Limits{Bytes: 256 << 20, Versions: 100, Age: 30 * 24 * time.Hour, Grace: push.DefaultConfig().Grace}
}

// Store keeps configurations. Safe for concurrent use.
type Store struct {
	records  Records
	keys     Keys
	limits   Limits
	log      *problem.Reporter
	broken   prometheus.Counter
	notices  *watch.Table
	names    push.Watches
	warnings *rate.Limiter
	ring     atomic.Pointer[keyring]

	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	wg       sync.WaitGroup
	wakeCh   chan struct{} // of capacity 1, wakes maintain
	firstUse sync.Once     // of the data key

	turns    [writers]turn // of writers, by the hash of the head's name
	trimming turn

	importing *semaphore.Weighted // counts Item.Bytes
	checks    *parsing.Queue
	decoding  singleflight.Group // by the name of the record

	noteMu  sync.Mutex // one reads a record at a time, so that the last one has the newest
	pending pending

	mu         sync.Mutex
	closed     bool
	entries    map[naming.ServiceKey]*entry
	cache      *cache
	listed     *sortedEntries   // that have a main content
	released   *sortedEntries   // that have gray releases
	removed    *sortedEntries   // that have no live version
	size, live int64            // bytes of everything, and of the live versions
	protected  int64            // bytes of the previous versions that are never dropped for space
	sealed     map[string]error // why a head cannot be read, by its name
	reloads    int              // that are running
	reloadedCh chan struct{}    // closed when the last of them ends
	joins      map[naming.ServiceKey]*joining
}

// New returns a store that is not started. Register Changed with the records before they start.
func New(records Records, keys Keys, limits Limits, log *problem.Reporter, reg prometheus.Registerer,
) *Store {
	s := &Store{
		records: records, keys: keys, limits: limits, log: log.With("component", "appconfig"),
		warnings: rate.NewLimiter(rate.Every(time.Second), 20),
		wakeCh:   make(chan struct{}, 1), trimming: make(turn, 1), importing: semaphore.NewWeighted(importBytes),
		entries: make(map[naming.ServiceKey]*entry), joins: make(map[naming.ServiceKey]*joining), sealed: make(map[string]error),
		listed: newSortedEntries(), released: newSortedEntries(), removed: newSortedEntries(),
		cache: newCache(), checks: parsing.NewQueue(),
		broken: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "rollcall_appconfig_syntax_warnings_total", Help: "Configurations that were published in spite of a syntax error.",
		}),
	}
	s.notices = watch.New(source{s}, limits.Grace, s.log, reg)
	log.Table.Watch(s.reportHistory)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for k := range s.turns {
		s.turns[k] = make(turn, 1)
	}
	if reg != nil {
		gauge := func(name, help string, value func() int64) prometheus.Collector {
			return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
				s.mu.Lock()
				defer s.mu.Unlock()
				return float64(value())
			})
		}
		reg.MustRegister(s.broken,
			gauge("rollcall_appconfig_bytes", "Size of all configurations, including their previous versions.", func() int64 { return s.size }),
			gauge("rollcall_appconfig_live_bytes", "Size of all configurations without previous versions. At the quota, publications are refused.", func() int64 { return s.live }),
			gauge("rollcall_appconfig_limit_bytes", "Quota for configurations, as set by --appconfig-limit.", func() int64 { return s.limits.Bytes }))
	}
	return s
}

// Usage returns the bytes of the live versions, and their limit.
func (s *Store) Usage() (live, limit int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.live, s.limits.Bytes
}

// Run maintains the stored versions until ctx ends. It then waits for the goroutines that requests have started.
func (s *Store) Run(ctx context.Context) {
	s.wg.Go(s.maintain)
	<-ctx.Done()
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.pending.mu.Lock() // enqueue starts no goroutine after this
	s.cancel()
	s.pending.mu.Unlock()
	s.wg.Wait()
	s.notices.Close()
}

// turn is a lock whose waiters give up when their context ends.
type turn chan struct{}

func (t turn) run(ctx context.Context, fn func() error) error {
	select {
	case t <- struct{}{}:
		defer func() { <-t }()
		return fn()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// writers is the number of configurations that a node writes at once.
const writers = 256

// concurrency is the number of writes that work on many records has under way.
const concurrency = 64

// each calls fn for the numbers below n, concurrently. After an error it starts no further call, and
// lets the others end, so that their outcome is known. A panic of fn continues in the caller.
func each(ctx context.Context, n int, fn func(n int) error) error {
	group, running := panics.NewGroup(ctx, concurrency)
	var started atomic.Int64
	for range min(n, concurrency) { // a goroutine for each call would have to grow its stack again
		group.Go(func() error {
			for running.Err() == nil {
				i := int(started.Add(1)) - 1
				if i >= n {
					break
				}
				if err := fn(i); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

func recordKey(k naming.ServiceKey) consistency.RecordKey {
	return consistency.RecordKey{Collection: Collection, Name: k.Namespace + "/" + k.Group + "/" + k.Name}
}

func versionKey(k naming.ServiceKey, number int64) consistency.RecordKey {
	return consistency.RecordKey{Collection: CollectionVersions, Name: recordKey(k).Name + "/" + strconv.FormatInt(number, 10)}
}

func keyOf(head string) (k naming.ServiceKey) {
	k.Namespace, head, _ = strings.Cut(head, "/")
	k.Group, k.Name, _ = strings.Cut(head, "/")
	return k
}

// ID returns the number by which Nacos's answers identify a configuration. It follows from the name, and
// is small enough for JavaScript.
func ID(k naming.ServiceKey) uint64 {
	h := gray.SumOf(recordKey(k).Name)
	return binary.BigEndian.Uint64(h[:]) >> 11
}
