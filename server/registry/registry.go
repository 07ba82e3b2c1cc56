package registry

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/presence"
)

// Config of a Registry.
type Config struct {
	Address string // of this node's HTTP port, as other machines reach it

	BeatInterval       time.Duration // between two heartbeats, unless the instance has its own
	CacheTime          time.Duration // how long clients may keep a list
	EmptyServiceExpiry time.Duration // how long a service without instances is kept
	OverrideExpiry     time.Duration // how long an override outlives its instance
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

// Clock is the clock that the nodes share.
type Clock interface {
	// TimeMs returns milliseconds since 1970. They do not go back, not even from one node to
	// another or after a restart.
	TimeMs() int64
}

// Cluster is what the registry needs of the other nodes.
type Cluster interface {
	Clock
	// Owner returns the node that keeps the heartbeat timer of an HTTP client; nil: this one.
	Owner(publisher string) Owner
	// Ready returns an error until this node has synced with its peers.
	Ready() error
	// Voting returns an error while the cluster could lose its majority if another node
	// were stopped, because this one has no vote yet.
	Voting() error
	// Leads returns the term in which this node leads the cluster while every node with
	// persistent data is alive and this one knows the ephemeral instances of all; otherwise 0.
	// Do not call it from a listener of a store.
	Leads() uint64
}

// Owner takes the requests of an HTTP client that came to this node. done is false when it
// did not answer in time: then this node has to serve the request itself.
type Owner interface {
	Register(ctx context.Context, svc naming.ServiceKey, i *naming.Instance) (done bool, err error)
	Deregister(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) (done bool, err error)
	Beat(ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Instance) (answer naming.BeatAnswer, done bool, err error)
	// Renew passes on a heartbeat that this node has answered. It does not block.
	Renew(svc naming.ServiceKey, publisher string)
	// Address returns host:port of the node's HTTP.
	Address() string
}

// Standalone is the Cluster of a node without others.
type Standalone struct{ Clock }

// Owner implements [Cluster].
func (Standalone) Owner(string) Owner { return nil }

// Ready implements [Cluster].
func (Standalone) Ready() error { return nil }

// Voting implements [Cluster].
func (Standalone) Voting() error { return nil }

// Leads implements [Cluster].
func (Standalone) Leads() uint64 { return 1 }

// Registry has one method for each request of clients and operators. Errors are
// *naming.InvalidError for a wrong request, and those of package consistency for one that
// cannot be served now. Safe for concurrent use.
type Registry struct {
	cfg         Config
	router      *consistency.Router
	clients     *presence.Tracker
	engine      PushEngine
	cluster     Cluster
	connections Connections // set by Start
	log         *slog.Logger

	views       *views
	usage       *usage
	refusals    *refusals
	switches    atomic.Pointer[naming.Switches]
	local       localSwitches
	empty       emptyServices
	absent      overriddenInstances
	verdicts    recentVerdicts
	started     time.Time
	running     atomic.Bool               // Start was called
	returning   atomic.Bool               // see Complete
	readyAt     time.Time                 // Ready returned nil; only awaitClients uses it
	ids         atomic.Uint64             // of the snowflake generator
	timesWarned atomic.Pointer[time.Time] // see warnOfTimes

	cleanCh chan func(context.Context)
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	wg      sync.WaitGroup
}

// New returns a registry that is not started. It registers its metrics with reg.
func New(cfg Config, router *consistency.Router, clients *presence.Tracker, engine PushEngine, cluster Cluster,
	log *slog.Logger, reg prometheus.Registerer,
) *Registry {
	r := &Registry{
		cfg: cfg, router: router, clients: clients, engine: engine, cluster: cluster,
		log: log.With("component", "registry"), started: time.Now(), cleanCh: make(chan func(context.Context), cleanQueue),
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.ids.Store(uint64(time.Now().UnixMilli()) << 12)
	r.local.values = make(map[string]string)
	r.empty.expiry, r.empty.since = cfg.EmptyServiceExpiry, make(map[naming.ServiceKey]time.Time)
	r.absent.since = make(map[naming.ServiceKey]map[naming.InstanceKey]time.Time)
	r.absent.planned = make(map[naming.ServiceKey]bool)
	r.verdicts.more = make(map[naming.ServiceKey]bool)
	r.views = newViews(cluster.TimeMs, router.Service, engine.HasSubscribers, cfg.CacheTime.Milliseconds())
	r.usage, r.refusals = newUsage(router), newRefusals()
	r.loadSwitches()
	router.Listen(r.changed)
	reg.MustRegister(r.refusals.counts, newLimitMetrics(r))
	gauge := func(name, help string, of func(naming.Counts) int) {
		reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return float64(of(r.totals())) }))
	}
	gauge("rollcall_services", "Services, empty ones included.", func(c naming.Counts) int { return c.Services })
	gauge("rollcall_instances", "Published instances.", func(c naming.Counts) int { return c.Instances })
	gauge("rollcall_subscriptions", "Subscriptions of clients.", func(c naming.Counts) int { return c.Subscriptions })
	return r
}

// Start starts the removal of expired services and overrides. The connections are those of
// the gRPC front end, which needs the registry before it exists.
func (r *Registry) Start(connections Connections) error {
	r.connections = connections
	r.running.Store(true)
	for _, k := range r.router.Services("") { // restored from disk
		r.planExpiry(k, consistency.CauseNone)
	}
	r.awaitClients(time.Now())
	r.wg.Go(r.clean)
	return nil
}

// Close returns when the goroutine of the registry has ended.
func (r *Registry) Close() error {
	r.cancel()
	r.wg.Wait()
	return nil
}

// AwaitConsistent waits until this node shows every persistent write that any node has
// acknowledged before the call. It asks the leader; without one it returns ErrNoLeader
// within seconds. Changes that depend on stored data wait for it first: otherwise one
// through another node than the last might find nothing to change.
func (r *Registry) AwaitConsistent(ctx context.Context) error { return r.router.WaitConsistent(ctx) }

// changed is called by the stores after each change.
func (r *Registry) changed(c consistency.ServiceChanged) {
	if c.Service == (naming.ServiceKey{}) {
		if c.Collection == CollectionSwitches {
			r.loadSwitches()
		}
		return
	}
	r.views.changed(c.Service)
	r.usage.changed(c.Service)
	if r.running.Load() { // the changes before were read from the disk
		r.planExpiry(c.Service, c.Cause)
	}
	switch svc := c.Service; {
	case c.Collection == consistency.CollectionVerdicts:
		r.notifyVerdict(svc)
	case strings.HasPrefix(svc.Name, shenYuPrefix):
		r.clients.At(time.Now().Add(shenYuDelay), func(time.Time) { r.engine.Notify(svc) })
	default:
		r.engine.Notify(svc)
	}
}

// Idle is called when the last subscription of a service has ended; see push.Source.
func (r *Registry) Idle(k naming.ServiceKey) {
	if st, _ := r.router.Stat(k); !st.Exists {
		r.views.drop(k)
	}
}

// Ready returns nil once the node can serve, otherwise the reason why not.
func (r *Registry) Ready() error { return errors.Join(r.router.Ready(), r.cluster.Ready()) }

// Wanted returns nil if clients should use this node, otherwise the reason why not. A node
// that is drained or waits for its vote still serves its clients.
func (r *Registry) Wanted() error {
	if r.clients.Draining() {
		return errDraining
	}
	if err := r.Ready(); err != nil {
		return err
	}
	return r.cluster.Voting()
}

var errDraining = errors.New("draining: this node takes no new clients")

// Register makes an ephemeral instance everything that a connection has in a service.
func (r *Registry) Register(ctx context.Context, svc naming.ServiceKey, connection string, i *naming.Instance) error {
	return r.publish(ctx, consistency.Publication{Service: svc, Publisher: connection, Instances: []*naming.Instance{i}}, true, false)
}

// RegisterBatch is Register for any number of instances.
func (r *Registry) RegisterBatch(ctx context.Context, svc naming.ServiceKey, connection string, instances []*naming.Instance) error {
	return r.publish(ctx, consistency.Publication{Service: svc, Publisher: connection, Instances: instances}, true, true)
}

// RegisterAddress registers an instance that belongs to no connection but to its ip:port. If it
// is ephemeral, it must send heartbeats from now on.
func (r *Registry) RegisterAddress(ctx context.Context, svc naming.ServiceKey, i *naming.Instance) error {
	if owner := r.cluster.Owner(i.Key().Address()); owner != nil && i.Ephemeral {
		if err := r.check(svc, i); err != nil {
			return err
		}
		done, err := owner.Register(ctx, svc, i)
		if done {
			return err
		}
		r.log.Debug("owner did not answer, registering here", "instance", i.Key().Address(), "err", err)
	}
	return r.RegisterForwarded(ctx, svc, i)
}

// RegisterForwarded is RegisterAddress for a request that another node has forwarded.
func (r *Registry) RegisterForwarded(ctx context.Context, svc naming.ServiceKey, i *naming.Instance) error {
	p := consistency.Publication{Service: svc, Publisher: i.Key().Address(), Instances: []*naming.Instance{i}, Heartbeats: i.Ephemeral}
	return r.publish(ctx, p, i.Ephemeral, false)
}

func (r *Registry) check(svc naming.ServiceKey, i *naming.Instance) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	return naming.CheckInstance(i, r.cfg.MetadataLimit)
}

func (r *Registry) publish(ctx context.Context, p consistency.Publication, ephemeral, batch bool) error {
	if err := naming.CheckKey(p.Service); err != nil {
		return err
	}
	published := make([]*naming.Instance, len(p.Instances))
	for n, i := range p.Instances {
		if err := naming.CheckInstance(i, r.cfg.MetadataLimit); err != nil {
			if batch {
				return elementError(n, err)
			}
			return err
		}
		published[n] = r.identified(p.Service, i)
	}
	p.Instances = published
	st, kind := r.router.Stat(p.Service)
	if err := r.admit(ctx, p.Service, kind, ephemeral, batch); err != nil {
		return err
	}
	if st.Exists { // share the texts that are kept anyway
		p.Service = st.Key
		for n, i := range published {
			if maps.Equal(i.Metadata, st.Metadata) {
				published[n] = i.With(func(c *naming.Instance) { c.Metadata = st.Metadata })
			}
		}
	}
	before := r.router.Store(ephemeral).Published(p.Service, p.Publisher)
	err := r.roomForInstances(p, st, before)
	if err != nil {
		return err
	}
	if p.Heartbeats {
		err = r.clients.Register(ctx, p)
	} else {
		err = r.router.Publish(ctx, ephemeral, p)
	}
	if err != nil {
		return err
	}
	r.clients.Lost(p.Service, before, published)
	r.warnOfTimes(p.Service, published)
	if !ephemeral {
		r.lookAgain(ctx, p.Service, published)
	}
	return nil
}

// elementError names the element of a batch that was refused.
func elementError(n int, err error) error {
	var invalid *naming.InvalidError
	if !errors.As(err, &invalid) {
		return err
	}
	return &naming.InvalidError{Fault: invalid.Fault, Field: invalid.Field, Text: fmt.Sprintf("%s (instances[%d])", invalid.Text, n)}
}

// identified gives an instance that asks for one a generated id.
func (r *Registry) identified(svc naming.ServiceKey, i *naming.Instance) *naming.Instance {
	if i.ID != "" || i.Metadata[naming.MetaIDGenerator] != "snowflake" {
		return i
	}
	id := strconv.FormatUint(r.ids.Add(1), 10)
	return i.With(func(c *naming.Instance) { c.ID = id + "#" + i.Cluster + "#" + svc.Grouped() })
}

// Publishes reports whether a connection has an instance in a service.
func (r *Registry) Publishes(connection string, svc naming.ServiceKey) bool {
	return len(r.router.Store(true).Published(svc, connection)) > 0
}

// Deregister removes what a connection has in a service. Of a batch only the instance at the
// key's ip and port is removed; a single instance is removed whatever its address. An instance
// in another cluster than the key's stays, unless the key names none. It is no error if there
// is nothing to remove.
func (r *Registry) Deregister(ctx context.Context, svc naming.ServiceKey, connection string, k naming.InstanceKey) error {
	return r.deregister(ctx, consistency.Publication{Service: svc, Publisher: connection}, true, k)
}

// DeregisterAddress is Deregister for an instance that belongs to its ip:port, in every spelling.
func (r *Registry) DeregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error {
	for _, ip := range naming.Spellings(r.router, svc, k.IP, k.Port) {
		k.IP = ip
		if err := r.deregisterSpelling(ctx, svc, ephemeral, k); err != nil {
			return err
		}
	}
	return nil
}

// deregisterSpelling deregisters one spelling of an address. Each has an owner of its own.
func (r *Registry) deregisterSpelling(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error {
	if owner := r.cluster.Owner(k.Address()); owner != nil && ephemeral {
		if err := naming.CheckKey(svc); err != nil {
			return err
		}
		done, err := owner.Deregister(ctx, svc, k)
		if done {
			return err
		}
		r.log.Debug("owner did not answer, deregistering here", "instance", k.Address(), "err", err)
	}
	return r.DeregisterForwarded(ctx, svc, ephemeral, k)
}

// DeregisterForwarded is DeregisterAddress for a request that another node has forwarded.
func (r *Registry) DeregisterForwarded(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error {
	return r.deregister(ctx, consistency.Publication{Service: svc, Publisher: k.Address(), Heartbeats: ephemeral}, ephemeral, k)
}

func (r *Registry) deregister(ctx context.Context, p consistency.Publication, ephemeral bool, k naming.InstanceKey) error {
	svc := p.Service
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	if !ephemeral {
		if err := r.AwaitConsistent(ctx); err != nil {
			return err
		}
	}
	var kept, gone []*naming.Instance
	published := r.router.Store(ephemeral).Published(svc, p.Publisher)
	for _, i := range published {
		if len(published) > 1 && (i.IP != k.IP || i.Port != k.Port) || k.Cluster != "" && i.Cluster != k.Cluster {
			kept = append(kept, i)
		} else {
			gone = append(gone, i)
		}
	}
	if len(gone) == 0 {
		if p.Publisher != k.Address() || r.explain(svc, k) || len(published) > 0 || !ephemeral {
			return nil
		}
		// Another node may have taken the registration a moment ago.
		cluster := k.Cluster
		if cluster == "" {
			cluster = naming.DefaultCluster
		}
		p.Gone, p.Cause = []*naming.Instance{{Cluster: cluster, IP: k.IP, Port: k.Port}}, consistency.CauseClient
		return r.router.Publish(ctx, ephemeral, p)
	}
	p.Instances, p.Cause = kept, consistency.CauseClient
	if err := r.router.Publish(ctx, ephemeral, p); err != nil {
		return err
	}
	r.clients.Deregistered(svc, p.Publisher, gone)
	if !ephemeral {
		r.dropVerdicts(ctx, svc, gone)
	}
	if !r.cfg.KeepOverrides {
		r.dropOverrides(ctx, svc, gone)
	}
	return nil
}

// dropOverrides removes the overrides of deregistered instances: a new process on the old
// address must not inherit them. If that cannot be written now, they expire.
func (r *Registry) dropOverrides(ctx context.Context, svc naming.ServiceKey, gone []*naming.Instance) {
	if st, _ := r.router.Stat(svc); st.Overrides == 0 {
		return
	}
	s, _ := r.router.Service(svc)
	for _, i := range gone {
		if s.Overrides[i.Key()] == nil || s.Find(i.Key()) != nil { // another publisher still has it
			continue
		}
		if err := r.router.Update(ctx, consistency.Update{RecordKey: consistency.OverrideKey(svc, i.Key()), Delete: true}); err != nil {
			r.log.Warn("override stays until it expires", "service", svc.String(), "instance", i.Key().Address(), "err", err)
		}
	}
}

// Beat takes a heartbeat of ip:port in a service. With full set, an instance that is not
// registered is registered from it; without, the answer is "not known".
func (r *Registry) Beat(ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Instance) (naming.BeatAnswer, error) {
	return r.beat(ctx, svc, ip, port, full, false)
}

// BeatForwarded is Beat for a heartbeat that another node has passed on.
func (r *Registry) BeatForwarded(ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Instance) (naming.BeatAnswer, error) {
	return r.beat(ctx, svc, ip, port, full, true)
}

func (r *Registry) beat(ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Instance, forwarded bool) (naming.BeatAnswer, error) {
	if err := naming.CheckKey(svc); err != nil {
		return naming.BeatAnswer{}, err
	}
	if full != nil {
		if err := r.check(svc, full); err != nil {
			return naming.BeatAnswer{}, err
		}
	}
	publisher := naming.Address(ip, port)
	if owner := r.cluster.Owner(publisher); owner != nil && !forwarded {
		// This node answers only for a healthy instance: a registration may be on its way
		// to it.
		if i := r.clients.Published(svc, publisher); i != nil && i.Healthy {
			r.clients.Forwarded(svc, publisher)
			owner.Renew(svc, publisher)
			return r.known(svc, i), nil
		}
		if answer, done, err := owner.Beat(ctx, svc, ip, port, full); done {
			return answer, err
		}
	}
	known, err := r.clients.Heartbeat(svc, publisher, 0)
	if err != nil {
		return naming.BeatAnswer{}, err
	}
	if known == nil && full != nil {
		if err := r.RegisterForwarded(ctx, svc, full); err != nil {
			return naming.BeatAnswer{}, err
		}
		known = full
	}
	if known == nil {
		return naming.BeatAnswer{Interval: r.beatInterval()}, nil
	}
	return r.known(svc, known), nil
}

// known returns the answer to a heartbeat of a registered instance.
func (r *Registry) known(svc naming.ServiceKey, i *naming.Instance) naming.BeatAnswer {
	return naming.BeatAnswer{Known: true, Interval: r.clients.Effective(svc, i).BeatInterval(r.beatInterval())}
}

// ConnectionLost says that the gRPC connection of a publisher has closed; see
// [presence.Tracker.ConnectionLost].
func (r *Registry) ConnectionLost(publisher string, services []naming.ServiceKey, moved bool) {
	r.clients.ConnectionLost(publisher, services, moved)
}

// ServiceInfo returns what a client sees of a service through a filter; an unknown service
// has no hosts. It implements push.Source.
func (r *Registry) ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo {
	return r.views.get(svc, f, math.MaxInt64)
}

// List is ServiceInfo for an answer to a client that may have a list from another node. The time of
// the list is less than age ago: clients drop those that are older than their own.
func (r *Registry) List(svc naming.ServiceKey, f naming.Filter, age time.Duration) *naming.ServiceInfo {
	return r.views.get(svc, f, age)
}

// Service returns a service with everything that is stored about it.
func (r *Registry) Service(svc naming.ServiceKey) (naming.Service, bool) {
	s, ok := r.router.Service(svc)
	return s, ok || r.empty.has(svc)
}

// Instance returns one instance with its override applied. If there is none with that
// cluster, ip and port, the error is of FaultResourceUnknown.
func (r *Registry) Instance(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Instance, error) {
	if err := naming.CheckKey(svc); err != nil {
		return nil, err
	}
	s, _ := r.router.Service(svc)
	if i := s.Find(k); i != nil {
		return i, nil
	}
	text := "no matched ip found!"
	if len(s.Instances) == 0 {
		text = "no ips found for cluster " + k.Cluster + " in service " + svc.Grouped()
	}
	return nil, &naming.InvalidError{Fault: naming.FaultResourceUnknown, Field: "ip", Text: text}
}

// totals returns the counts that need no look at each instance.
func (r *Registry) totals() naming.Counts {
	c := naming.Counts{EphemeralPublishers: r.clients.Clients(), Subscriptions: r.engine.Subscriptions()}
	if r.connections != nil {
		c.Connections = r.connections.Connections()
	}
	for _, k := range r.serviceKeys("") {
		st, _ := r.router.Stat(k)
		c.Services++
		c.Instances += st.Instances
	}
	return c
}

// Counts returns numbers for operators. It examines every persistent instance.
func (r *Registry) Counts() naming.Counts {
	c, seed := r.totals(), maphash.MakeSeed()
	var addresses []uint64 // hashes: a set of the texts would take far more memory at each scrape
	for _, k := range r.serviceKeys("") {
		if st, kind := r.router.Stat(k); kind == naming.KindPersistent && st.Instances > 0 {
			s, _ := r.router.Service(k)
			for _, i := range s.Instances {
				addresses = append(addresses, maphash.Comparable(seed, naming.InstanceKey{IP: i.IP, Port: i.Port}))
			}
		}
	}
	slices.Sort(addresses)
	c.PersistentPublishers = len(slices.Compact(addresses))
	return c
}

// IDs returns the last number that the generator of instance ids used, and the number of
// the generator: each node has one.
func (r *Registry) IDs() (current, worker uint64) { return r.ids.Load(), 0 }
