package checks

import (
	"context"
	"hash/maphash"
	"net/netip"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/service/credentials"
	"rollcall/server/internal/service/probe"
)

// maxIdle limits the connections that stay open between probes.
const maxIdle = 2000

// Config of a Checker.
type Config struct {
	Node        string
	Rate        int            // probes in a second; more targets are probed less often
	InFlight    int            // probes at once
	Allow, Deny []netip.Prefix // addresses that are probed; Allow: empty for all
	Loopback    bool           // only this machine's own addresses
	NodePort    func(netip.AddrPort) bool
}

// Store has the persistent instances, the settings and the verdicts.
type Store interface {
	Ready() error
	Services(namespace string) []naming.ServiceKey
	Service(k naming.ServiceKey) (naming.Service, bool)
	Published(svc naming.ServiceKey, publisher string) []*naming.Registration
	Record(k consistency.RecordKey) consistency.Record
	Records(svc naming.ServiceKey, collection string) []consistency.Record
	Update(ctx context.Context, u consistency.Update) error
}

// Cluster are the other nodes.
type Cluster interface {
	// Probes reports whether this node probes the instances of a host.
	Probes(ip string) bool
	// Others returns the other live nodes, and whether they form a quorum with this one.
	Others() (nodes []string, quorum bool)
	// Probe has another node probe instances. It returns one result for each, inconclusive after an error.
	Probe(ctx context.Context, node string, instances []Instance) []Result
}

// Alone is the Cluster of a standalone node.
type Alone struct{}

// Probes implements [Cluster].
func (Alone) Probes(string) bool { return true }

// Others implements [Cluster].
func (Alone) Others() ([]string, bool) { return nil, true }

// Probe implements [Cluster].
func (Alone) Probe(_ context.Context, _ string, instances []Instance) []Result {
	return make([]Result, len(instances))
}

// Timers call functions; see timers.Wheel.
type Timers interface {
	At(when time.Time, fn func(now time.Time))
	Restarted() time.Time // silence before does not count
}

// Checker probes instances. Safe for concurrent use.
type Checker struct {
	cfg       Config
	store     Store
	ephemeral Ephemeral
	vault     *credentials.Vault
	cluster   Cluster
	timers    Timers
	switches  func() naming.Switches
	remote    func() time.Time // last request of a client on another machine
	log       *problem.Reporter
	prober    interface {
		Probe(e probe.Endpoint) Result
		Close()
	}
	metrics  *metrics
	seed     maphash.Seed
	ctx      context.Context
	cancel   context.CancelFunc
	wg       sync.WaitGroup
	flightCh chan struct{} // has a token for each probe in progress, also those for peers
	notices  *rate.Limiter // log lines about results that do not count; `rollcall checks` has them all
	writeCh  chan struct{} // has a token for each write in progress

	listeners []func(Notice) // set before Start
	followed  sync.Map       // the services with a check of ephemeral instances, by key
	pacer     pacer
	spacer    spacer
	reviews   reviews
	questions questions
	arrivals  arrivals
	samples   singleflight.Group // by service; see canJudge

	mu       sync.Mutex
	running  bool
	services map[naming.ServiceKey][]check // sorted by instance
	starting map[Instance]*target          // those whose clients are at this node
	targets  index
	deleting map[naming.ServiceKey]bool // verdicts of the service are being deleted
	byState  stateCounts
	troubled troubled
	schedule schedule
	lateTill instant    // the rate lengthens an interval, as far as is known
	contacts [2]contact // the latest, of two different hosts
}

// New returns a checker that is not started. Register Changed, EphemeralChanged and Starts with the stores before
// those start. remote returns when a client on another machine last made a request.
func New(cfg Config, store Store, ephemeral Ephemeral, vault *credentials.Vault, cluster Cluster, timers Timers,
	switches func() naming.Switches, remote func() time.Time, log *problem.Reporter, reg prometheus.Registerer,
) *Checker {
	_, alone := cluster.(Alone)
	g := &probe.Guard{Allow: cfg.Allow, Deny: cfg.Deny, Loopback: cfg.Loopback, Alone: alone, NodePort: cfg.NodePort}
	c := &Checker{
		cfg: cfg, store: store, ephemeral: ephemeral, vault: vault, cluster: cluster, timers: timers, switches: switches, remote: remote,
		log:    log.With("component", "checks"),
		prober: probe.New(g.Permit, min(maxIdle, cfg.InFlight/2)), seed: maphash.MakeSeed(), flightCh: make(chan struct{}, cfg.InFlight),
		notices: rate.NewLimiter(rate.Every(time.Minute), noticeBurst), writeCh: make(chan struct{}, maxWrites),
		reviews:   reviews{services: make(map[naming.ServiceKey]bool), verdicts: make(map[Instance]bool)},
		questions: questions{open: make(map[batchKey]*batch)},
		arrivals:  arrivals{wakeCh: make(chan struct{}, 1)},
		starting:  make(map[Instance]*target),
		services:  make(map[naming.ServiceKey][]check), targets: newIndex(), deleting: make(map[naming.ServiceKey]bool), byState: make(stateCounts),
	}
	c.pacer.turnCh, c.spacer = make(chan struct{}, 1), newSpacer(cfg, func() int { return len(c.flightCh) })
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.metrics = newMetrics(c, reg)
	log.Table.Watch(c.reportRate)
	return c
}

// Run probes from the time when all data is there until ctx ends.
func (c *Checker) Run(ctx context.Context) {
	c.mu.Lock()
	c.running = true
	c.mu.Unlock()
	c.Moved()
	c.after(0, c.reviewChanged)

	c.takeArrivals(ctx)
	c.mu.Lock()
	c.running = false
	c.schedule.endIdle(1)
	c.mu.Unlock()
	c.cancel()
	c.prober.Close()
	c.wg.Wait()
}

// after runs a function in a goroutine at the first tick after a delay, unless the checker is closed.
func (c *Checker) after(delay time.Duration, fn func()) {
	c.timers.At(time.Now().Add(delay), func(time.Time) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.running {
			c.wg.Go(fn)
		}
	})
}

// acquire adds a token to a semaphore. It returns false if ctx ends first.
func acquire(ctx context.Context, tokenCh chan<- struct{}) bool {
	select {
	case tokenCh <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}
