package registry

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/server/internal/service/credentials"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/refused"
	"rollcall/server/internal/service/timers"
)

// Config of a Registry.
type Config struct {
	Node    string // name of this node; empty: it has no peers
	Address string // of this node's HTTP port, as other machines reach it

	BeatInterval       time.Duration // between two heartbeats, unless the instance has its own
	CacheTime          time.Duration // how long clients may keep a list
	EmptyServiceExpiry time.Duration // how long a service without instances and settings is kept
	OverrideExpiry     time.Duration // how long an override outlives its instance
	Grace              time.Duration // how long gRPC clients may take to register again after a restore
	KeepOverrides      bool          // after an explicit deregistration too, until they expire
	MetadataLimit      int           // characters of an instance's metadata
	Limits             Limits
}

// PushEngine is what the registry needs of push.Engine.
type PushEngine interface {
	Notify(svc naming.ServiceKey) // the service may have changed
	HasSubscribers(svc naming.ServiceKey) bool
	Enable(on bool) // pushes, by an operator's switch
	Subscriptions() int
}

// Connections are the gRPC connections of clients.
type Connections interface {
	Connections() int
	Clients() []naming.Client
}

// Registry has one method for each request of clients and operators. Errors are
// *naming.InvalidError for a wrong request, and those of package consistency for one that
// cannot be served now. Safe for concurrent use.
type Registry struct {
	cfg         Config
	router      *consistency.Router
	clients     *presence.Tracker
	timers      *timers.Wheel
	drain       *presence.DrainState
	engine      PushEngine
	cluster     Cluster
	vault       *credentials.Vault
	connections Connections // set by Start
	listeners   []func(naming.ServiceKey)
	log         *problem.Reporter

	views       *views
	index       *index
	ephemeral   *publishers
	persistent  *publishers
	refusals    *refusals
	switches    atomic.Pointer[naming.Switches]
	local       localSwitches
	empty       *absences // of all instances of a service
	absent      *absences // of instances with an override
	stops       stops     // of drained instances
	verdicts    recentVerdicts
	started     time.Time
	returning   atomic.Bool   // see ListsReady
	withholdFor atomic.Int64  // nanoseconds after started; see Withholds
	readyAt     time.Time     // Ready returned nil; only awaitClients uses it
	ids         atomic.Uint64 // of the snowflake generator

	cleanCh chan func(context.Context)
}

// New returns a registry that is not started. It registers its metrics with reg.
func New(cfg Config, router *consistency.Router, clients *presence.Tracker, wheel *timers.Wheel,
	state *presence.DrainState, engine PushEngine, cluster Cluster, vault *credentials.Vault,
	log *problem.Reporter, reg prometheus.Registerer,
) *Registry {
	r := &Registry{
		cfg: cfg, router: router, clients: clients, timers: wheel, drain: state, engine: engine, cluster: cluster, vault: vault,
		log: log.With("component", "registry"), started: time.Now(), cleanCh: make(chan func(context.Context), cleanQueue),
	}
	r.ids.Store(uint64(time.Now().UnixMilli()) << 12)
	r.local.values = make(map[string]string)
	r.empty = newAbsences(cfg.EmptyServiceExpiry, consistency.CauseServiceExpired)
	r.absent = newAbsences(cfg.OverrideExpiry, consistency.CauseOverrideExpired)
	r.verdicts.more = make(map[naming.ServiceKey]bool)
	r.views = newViews(cluster.TimeMs, router.Service, engine.HasSubscribers, cfg.CacheTime.Milliseconds())
	r.index = newIndex(router, r.empty)
	r.ephemeral = newPublishers(router.Store(true))
	r.persistent = newPublishers(router.Store(false))
	r.refusals = newRefusals()
	r.loadSwitches()
	router.Watch(r.noteAbsence)
	router.Watch(r.watchOverrides)
	router.Watch(r.watchNamespaces)
	router.Watch(refused.Watcher(r.log))
	router.Listen(r.changed)
	reg.MustRegister(r.refusals.counts, newLimitMetrics(r))
	gauge := func(name, help string, count func() int) {
		reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return float64(count()) }))
	}
	gauge("rollcall_services", "Services in the whole cluster, including empty ones.", r.countServices)
	gauge("rollcall_instances", "Registered instances in the whole cluster.", r.countInstances)
	gauge("rollcall_subscriptions", "Subscriptions of this node's clients to services.", engine.Subscriptions)
	return r
}

// Connect gives the registry the connections of the gRPC front end, which needs the registry before it exists. Call it
// after the stores have started and before the first request, because it decides whether lists are complete.
func (r *Registry) Connect(connections Connections) {
	r.connections = connections
	r.awaitClients(time.Now())
}

// AwaitConsistent waits until this node shows every persistent write that any node has
// acknowledged before the call. It asks the leader; without one it returns ErrNoLeader
// within seconds.
func (r *Registry) AwaitConsistent(ctx context.Context) error { return r.router.WaitConsistent(ctx) }

// Decide runs a change that depends on stored data; see [consistency.Router.Decide]. Otherwise a change
// through another node than the last might find nothing to change.
func (r *Registry) Decide(ctx context.Context, scope consistency.Scope, change func(*consistency.Tx) error) error {
	return r.router.Decide(ctx, scope, change)
}

// Listen adds a receiver of the services that have changed; call it before the stores start. When fn runs, the
// reads of the registry show the change. It runs on the goroutine of the writer, and must not block or write.
func (r *Registry) Listen(fn func(naming.ServiceKey)) { r.listeners = append(r.listeners, fn) }

// changed is called by the stores after each change.
func (r *Registry) changed(c consistency.ServiceChanged) {
	if c.Service == (naming.ServiceKey{}) {
		switch c.Collection {
		case CollectionSwitches:
			r.loadSwitches()
		case consistency.AwaitRestoreRecord().Collection:
			r.dataLossChanged()
		}
		return
	}
	r.views.changed(c.Service)
	if stored := r.index.changed(c.Service); !stored && !r.engine.HasSubscribers(c.Service) {
		r.views.drop(c.Service)
	}
	switch svc := c.Service; {
	case c.Collection == consistency.CollectionVerdicts:
		r.notifyVerdict(svc)
	case quirks.IsShenYuBackend(svc):
		r.timers.At(time.Now().Add(quirks.ShenYuPushDelay), func(time.Time) { r.engine.Notify(svc) })
	default:
		r.engine.Notify(svc)
	}
	for _, fn := range r.listeners {
		fn(c.Service)
	}
}

// Idle is called when the last subscription of a service has ended; see push.Source.
func (r *Registry) Idle(k naming.ServiceKey) {
	if st, _ := r.router.Stat(k); !st.Exists {
		r.views.drop(k)
	}
}
