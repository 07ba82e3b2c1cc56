package checks

import (
	"cmp"
	"context"
	"encoding/json"
	"hash/maphash"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unique"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"rollcall/consistency"
	"rollcall/naming"
)

// Config of a Checker.
type Config struct {
	Node        string
	Rate        int            // probes in a second; more targets are probed less often
	InFlight    int            // probes at once
	Allow, Deny []netip.Prefix // addresses that are probed; Allow: empty for all
	Loopback    bool           // only this machine's own addresses
	NodePort    func(netip.AddrPort) bool
}

// Store has the instances and the verdicts.
type Store interface {
	Ready() error
	Services(namespace string) []naming.ServiceKey
	Service(k naming.ServiceKey) (naming.Service, bool)
	Published(svc naming.ServiceKey, publisher string) []*naming.Instance
	Record(k consistency.RecordKey) consistency.Record
	Update(ctx context.Context, u consistency.Update) error
}

// Cluster are the other nodes.
type Cluster interface {
	// Probes reports whether this node probes the instances of a host.
	Probes(ip string) bool
	// Others returns the other live nodes.
	Others() []string
	// Probe has another node probe an instance.
	Probe(ctx context.Context, node string, svc naming.ServiceKey, k naming.InstanceKey) Result
}

// Alone is the Cluster of a standalone node.
type Alone struct{}

// Probes implements [Cluster].
func (Alone) Probes(string) bool { return true }

// Others implements [Cluster].
func (Alone) Others() []string { return nil }

// Probe implements [Cluster].
func (Alone) Probe(context.Context, string, naming.ServiceKey, naming.InstanceKey) Result {
	return Result{}
}

// Timers call functions; see presence.Tracker.
type Timers interface {
	At(when time.Time, fn func(now time.Time))
	Restarted() time.Time // silence before does not count
}

// Checker probes instances. Safe for concurrent use.
type Checker struct {
	cfg         Config
	store       Store
	cluster     Cluster
	timers      Timers
	switches    func() naming.Switches
	remote      func() time.Time // last request of a client on another machine
	log         *slog.Logger
	prober      *prober
	metrics     *metrics
	seed        maphash.Seed
	ctx         context.Context
	cancel      context.CancelFunc
	wg          sync.WaitGroup
	workCh      chan *target // to an idle worker
	idleWorkers atomic.Int32
	tooMany     sync.Once     // warns that the rate lengthens the interval
	guests      chan struct{} // a token for each probe for another node
	notices     *rate.Limiter // log lines about results that do not count; `rollcall checks` has them all

	reviewMu   sync.Mutex   // one review at a time, so that the last one has the newest data
	reviewTime atomic.Int64 // of the last one, in nanoseconds

	planMu  sync.Mutex                 // the store must not wait for mu
	planned map[naming.ServiceKey]bool // a review of the service

	mu       sync.Mutex
	running  bool
	services map[naming.ServiceKey][]check
	targets  map[endpoint]*target
	hosts    map[string]*host
	active   int       // goroutines with probes
	waiting  []*target // for one
	heard    [2]contact
}

// endpoint is an address with the settings of its checks. Instances with equal endpoints share their
// probes.
type endpoint struct {
	ip      string
	port    int
	checker unique.Handle[naming.Checker]
}

func (e endpoint) address() string { return net.JoinHostPort(e.ip, strconv.Itoa(e.port)) }

func endpointOf(i *naming.Instance, settings *naming.Cluster) endpoint {
	port := i.Port
	if !settings.UseInstancePort && settings.Checker.Type != naming.CheckMySQL {
		port = settings.CheckPort
	}
	return endpoint{i.IP, port, unique.Make(settings.Checker)}
}

// target is an endpoint that this node probes.
type target struct {
	endpoint
	host  *host
	uses  []use
	judge judge

	next  instant // of the planned probe
	slot  instant // earliest next probe while it is not known; zero: none reserved
	known bool    // it has passed a probe
	busy  bool    // it is being probed
	soon  bool    // and again at once
	gone  bool

	// The last probe.
	class  Class
	reason string
	event  string // of operators' interest, until it ends
	took   time.Duration
	at     instant
}

// use is an instance at an endpoint.
type use struct {
	service    unique.Handle[naming.ServiceKey]
	instance   *naming.Instance
	shown      health
	registered int64 // see naming.Verdict
}

// same reports whether two uses are of the same instance.
func (u use) same(o use) bool { return u.service == o.service && u.instance.Key() == o.instance.Key() }

// check is an instance of a service with its target.
type check struct {
	instance *naming.Instance
	target   *target
}

// host has the targets of one address.
type host struct {
	targets int
	next    instant // of most targets
	free    instant // next slot for a target that is not known
}

// contact is an address that has sent this node something.
type contact struct {
	ip string
	at time.Time
}

const (
	reviewDelay     = 100 * time.Millisecond // merges the changes of a service
	firstProbe      = 2 * time.Second        // after a registration: many register while they start
	defaultInterval = 2 * time.Second
	writeTimeout    = 5 * time.Second
	unknownSpacing  = time.Second / 20 // between two connections to unknown targets of a host: registrations must not make nodes scan ports
	maxIdle         = 2000             // connections that stay open between probes
	maxIdleWorkers  = 512              // the probes of one timer tick at the default rate
	noticeBurst     = 20
)

// New returns a checker that is not started. Register Changed with the persistent store before that
// starts. remote returns when a client on another machine last made a request.
func New(cfg Config, store Store, cluster Cluster, timers Timers, switches func() naming.Switches, remote func() time.Time, log *slog.Logger, reg prometheus.Registerer) *Checker {
	_, alone := cluster.(Alone)
	g := &guard{allow: cfg.Allow, deny: cfg.Deny, loopback: cfg.Loopback, alone: alone, nodes: cfg.NodePort}
	c := &Checker{
		cfg: cfg, store: store, cluster: cluster, timers: timers, switches: switches, remote: remote, log: log.With("component", "checks"),
		prober: newProber(g.permit, min(maxIdle, cfg.InFlight/2)), seed: maphash.MakeSeed(), guests: make(chan struct{}, cfg.InFlight), notices: rate.NewLimiter(rate.Every(time.Minute), noticeBurst),
		planned: make(map[naming.ServiceKey]bool), services: make(map[naming.ServiceKey][]check),
		targets: make(map[endpoint]*target), hosts: make(map[string]*host), workCh: make(chan *target),
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.metrics = newMetrics(c, reg)
	return c
}

// Start starts to probe once all data is there.
func (c *Checker) Start() error {
	c.mu.Lock()
	c.running = true
	c.mu.Unlock()
	c.Moved()
	return nil
}

// Close ends all probes.
func (c *Checker) Close() error {
	c.mu.Lock()
	c.running = false
	c.mu.Unlock()
	c.cancel()
	c.wg.Wait()
	c.prober.close()
	return nil
}

// Moved says that other nodes may have to probe than before.
func (c *Checker) Moved() {
	c.timers.At(time.Now(), func(now time.Time) {
		if c.store.Ready() != nil {
			c.timers.At(now.Add(reviewDelay), func(time.Time) { c.Moved() })
			return
		}
		c.background(func() {
			for _, svc := range c.store.Services("") {
				c.review(svc)
			}
		})
	})
}

// background runs a function that may take longer than the timers can wait.
func (c *Checker) background(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running {
		c.wg.Go(fn)
	}
}

// Changed is a listener of the persistent store.
func (c *Checker) Changed(e consistency.ServiceChanged) {
	if e.Service != (naming.ServiceKey{}) {
		c.plan(e.Service)
	}
}

// plan plans a review of a service.
func (c *Checker) plan(svc naming.ServiceKey) {
	c.planMu.Lock()
	defer c.planMu.Unlock()
	if c.planned[svc] {
		return
	}
	c.planned[svc] = true
	delay := max(reviewDelay, 10*time.Duration(c.reviewTime.Load())) // a large service that changes all the time
	c.timers.At(time.Now().Add(delay), func(time.Time) { c.background(func() { c.review(svc) }) })
}

// review makes the targets of a service those that this node probes now.
func (c *Checker) review(svc naming.ServiceKey) {
	c.reviewMu.Lock()
	defer c.reviewMu.Unlock()
	defer func(began time.Time) { c.reviewTime.Store(int64(time.Since(began))) }(time.Now())
	c.planMu.Lock()
	delete(c.planned, svc) // before reading: a later change needs another review
	c.planMu.Unlock()
	s, _ := c.store.Service(svc)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.running {
		return
	}
	now, service, old := time.Now(), unique.Make(svc), make(map[naming.InstanceKey]check, len(c.services[svc]))
	for _, x := range c.services[svc] {
		old[x.instance.Key()] = x
	}
	var current []check
	for _, i := range s.Instances {
		k, settings := i.Key(), s.ClusterOf(i.Cluster)
		if i.Ephemeral || settings.Checker.Type == naming.CheckNone || !c.cluster.Probes(i.IP) {
			continue
		}
		t := c.use(endpointOf(i, settings), use{service: service, instance: i}, s.Verdicts[k], old[k].target, now)
		if current = append(current, check{i, t}); t == old[k].target {
			delete(old, k)
		}
	}
	for _, x := range old {
		c.leave(x.target, use{service: service, instance: x.instance})
	}
	if c.services[svc] = current; len(current) == 0 {
		delete(c.services, svc)
	}
	for k, v := range s.Verdicts {
		none := s.ClusterOf(k.Cluster).Checker.Type == naming.CheckNone
		if (s.Find(k) == nil || none && !v.Operator) && c.cluster.Probes(k.IP) {
			c.wg.Go(func() { c.forget(svc, k) })
		}
	}
}

// use adds an instance to the target at an endpoint. If it is there already, use reads its new verdict.
func (c *Checker) use(e endpoint, u use, v *naming.Verdict, before *target, now time.Time) *target {
	if v != nil && !v.Operator {
		u.registered, u.shown = v.RegisteredMs, unhealthy
		if v.Healthy {
			u.shown = healthy
		}
	}
	t := c.targets[e]
	if t == nil {
		t = &target{endpoint: e, host: c.hosts[e.ip], known: u.shown == healthy, judge: judge{shown: u.shown, reached: u.shown != unknown}}
		if t.host == nil {
			t.host = new(host)
			c.hosts[e.ip] = t.host
		}
		t.host.targets++
		c.targets[e] = t
		spread := time.Duration(maphash.Comparable(c.seed, e) % uint64(time.Second)) //nolint:gosec // not negative
		switch {
		case before != nil: // with other settings
			t.judge.eager = true
			c.schedule(t, now, 0)
		case u.shown != unknown: // known from another run or node
			c.schedule(t, now, spread*max(1, max(c.rules(t).interval, c.shortest())/time.Second))
		default:
			c.schedule(t, now, firstProbe+spread)
		}
	}
	n := slices.IndexFunc(t.uses, u.same)
	if n < 0 {
		t.uses = append(t.uses, u)
		return t
	}
	if t.uses[n].registered != u.registered {
		t.judge.eager = true
		c.schedule(t, now, 0)
	}
	t.uses[n] = u
	if len(t.uses) == 1 {
		t.judge.shown = u.shown // another node may have written it
	}
	return t
}

// leave removes an instance from a target.
func (c *Checker) leave(t *target, u use) {
	t.uses = slices.DeleteFunc(t.uses, u.same)
	if len(t.uses) > 0 {
		return
	}
	t.gone = true
	delete(c.targets, t.endpoint)
	if t.host.targets--; t.host.targets == 0 {
		delete(c.hosts, t.ip)
	}
}

// rules returns the settings of a target.
func (c *Checker) rules(t *target) rules {
	checker, now := t.checker.Value(), c.switches()
	times := now.TCPCheck
	switch checker.Type {
	case naming.CheckHTTP, naming.CheckGRPC:
		times = now.HTTPCheck
	case naming.CheckMySQL:
		times = now.MySQLCheck
	}
	ms := func(n int) time.Duration { return time.Duration(n) * time.Millisecond }
	interval := cmp.Or(checker.Interval, defaultInterval)
	return rules{
		rise: cmp.Or(checker.Rise, now.CheckTimes), fall: cmp.Or(checker.Fall, now.CheckTimes),
		interval: interval, pending: min(ms(times.MinMs), interval), silent: ms(times.MaxMs),
		factor: cmp.Or(times.Factor, 1), strict: checker.Strict,
	}
}

// schedule plans the next probe of a target, and no other.
func (c *Checker) schedule(t *target, now time.Time, delay time.Duration) {
	if t.busy {
		t.soon = true
		return
	}
	next := instantOf(now.Add(delay))
	t.next = next
	c.timers.At(next.time(), func(now time.Time) { c.due(t, next, now) })
}

// due starts a probe, or has it wait for a goroutine.
func (c *Checker) due(t *target, planned instant, now time.Time) {
	off := !c.switches().HealthCheckEnabled
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case t.gone || t.busy || t.next != planned || !c.running:
		return
	case off:
		c.schedule(t, now, defaultInterval)
		return
	case !t.known && t.slot == 0:
		t.slot = max(instantOf(now), t.host.free)
		t.host.free = t.slot + instant(unknownSpacing)
	}
	if wait := t.slot.time().Sub(now); wait > 0 {
		c.schedule(t, now, wait)
		return
	}
	t.slot, t.busy = 0, true
	if c.active >= c.cfg.InFlight {
		c.waiting = append(c.waiting, t)
		return
	}
	c.active++
	select {
	case c.workCh <- t:
	default:
		c.wg.Go(func() { c.worker(t) })
	}
}

// worker probes targets until none is due for an interval. Growing the stack of a new goroutine
// for each probe would take much of its processor time.
func (c *Checker) worker(t *target) {
	idle := time.NewTimer(defaultInterval)
	defer idle.Stop()
	for t != nil {
		c.work(t)
		t = nil
		if c.idleWorkers.Add(1) <= maxIdleWorkers {
			idle.Reset(defaultInterval)
			select {
			case t = <-c.workCh:
			case <-idle.C:
			case <-c.ctx.Done():
			}
		}
		c.idleWorkers.Add(-1)
	}
}

// work probes a target, and then those that wait.
func (c *Checker) work(t *target) {
	for t != nil {
		c.probe(t)
		c.mu.Lock()
		t = nil
		for len(c.waiting) > 0 && t == nil {
			if t, c.waiting = c.waiting[0], c.waiting[1:]; t.gone {
				t = nil
			}
		}
		if t == nil {
			c.active--
			c.waiting = nil
		}
		c.mu.Unlock()
	}
}

// probe makes one round of probes and does what follows from it.
func (c *Checker) probe(t *target) {
	r, began := c.rules(t), time.Now()
	c.mu.Lock()
	if t.gone {
		c.mu.Unlock()
		return
	}
	c.metrics.late.Observe(began.Sub(t.next.time()).Seconds())
	p, first := t.judge.plan(began, r), t.uses[0]
	contact := t.judge.bad > 0 && c.contacted(t.ip, t.judge.badAt.time()) // a later one can follow the end of a failure of this node's network
	c.mu.Unlock()
	own, others := c.ask(t, p, first)
	now := time.Now()
	c.metrics.seconds.Observe(now.Sub(began).Seconds())

	c.mu.Lock()
	if t.gone || !c.running {
		c.mu.Unlock()
		return
	}
	if restarted := c.timers.Restarted(); restarted.After(began) {
		t.judge.restart()
		c.again(t, now, r.interval)
		c.mu.Unlock()
		return
	}
	c.note(t, own, now)
	t.known = t.known || own.Class == Passed
	state := standing{
		calm:    now.Sub(c.timers.Restarted()) < r.interval,
		contact: contact || slices.ContainsFunc(others, func(o Result) bool { return o.Class != Inconclusive }),
	}
	out := t.judge.take(now, r, p, own, others, state)
	if out.event != t.event && out.event != "" && c.notices.Allow() {
		c.log.Warn("a health check does not count as usual", "why", describe[out.event], "event", out.event, "service", first.service.Value().String(), "instance", first.instance.Key().Address(), "result", own.Text, "helper", t.judge.helper)
	}
	t.event = out.event
	if t.judge.helper != "" && out.event == "" {
		t.event = eventDisputed
	}
	t.class, t.reason, t.took, t.at = own.Class, own.Text, now.Sub(began), instantOf(now)
	uses := slices.Clone(t.uses)
	c.mu.Unlock()

	written := out.want != unknown && c.write(uses, out.want, own, others, now)
	c.mu.Lock()
	defer c.mu.Unlock()
	if written {
		t.judge.shown = out.want
	}
	if c.shortest() > max(r.silent, r.interval) {
		c.tooMany.Do(func() {
			c.log.Warn("health checks run less often than configured: raise check-rate or add nodes", "targets", len(c.targets), "interval", c.shortest())
		})
	}
	if !t.judge.pending(r) {
		out.next = max(out.next, c.shortest())
	}
	c.again(t, began, t.host.together(began, out.next))
}

// again plans the next probe after one has ended. The delay counts from the beginning of that one.
func (c *Checker) again(t *target, began time.Time, delay time.Duration) {
	if t.soon {
		delay = 0
	}
	t.busy, t.soon = false, false
	if !t.gone {
		c.schedule(t, began, delay)
	}
}

// together returns the delay until the next probe of a target, which is when the others of the host are
// probed, if that is about the same: a dead host is then noticed for all at once, and clients get one push.
func (h *host) together(now time.Time, delay time.Duration) time.Duration {
	if wait := h.next.time().Sub(now); wait > delay/2 && wait < delay*3/2 {
		return wait
	}
	delay = time.Duration(float64(delay) * (0.9 + rand.Float64()/5)) //nolint:gosec // no secret
	h.next = instantOf(now.Add(delay))
	return delay
}

// ask makes the probes of a plan, all at once.
func (c *Checker) ask(t *target, p plan, u use) (own Result, others []Result) {
	if p.own && !p.all {
		return c.single(c.ctx, t.endpoint), nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, 2*c.timeout(t.checker.Value()))
	defer cancel()
	if !p.own {
		own = c.cluster.Probe(ctx, p.helper, u.service.Value(), u.instance.Key())
		own.Node = p.helper
		return own, nil
	}
	var wg sync.WaitGroup
	nodes := c.cluster.Others()
	others = make([]Result, len(nodes))
	for n, node := range nodes {
		wg.Go(func() {
			others[n] = c.cluster.Probe(ctx, node, u.service.Value(), u.instance.Key())
			others[n].Node = node
		})
	}
	own = c.single(ctx, t.endpoint)
	wg.Wait()
	return own, others
}

func (c *Checker) single(ctx context.Context, e endpoint) Result {
	checker := e.checker.Value()
	r := c.prober.probe(ctx, e, c.timeout(checker))
	r.Node = c.cfg.Node
	c.metrics.probes.WithLabelValues(checker.Type, r.Class.String()).Inc()
	c.metrics.total[checker.Type].Add(1)
	return r
}

func (c *Checker) timeout(checker naming.Checker) time.Duration {
	if checker.Type == naming.CheckTCP {
		return cmp.Or(checker.Timeout, time.Second)
	}
	return cmp.Or(checker.Timeout, 2*time.Second)
}

// Probe probes an instance for another node.
func (c *Checker) Probe(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) Result {
	// Reading the whole service would sort all its instances for each probe.
	published, settings := c.store.Published(svc, k.Address()), naming.DefaultClusterSettings()
	if r := c.store.Record(consistency.RecordKey{Collection: consistency.CollectionClusters, Service: svc, Name: k.Cluster}); r.Version != 0 {
		if settings = new(naming.Cluster); json.Unmarshal(r.Value, settings) != nil {
			return Result{Text: "this node cannot read the settings"}
		}
	}
	n := slices.IndexFunc(published, func(i *naming.Instance) bool { return i.Key() == k })
	if n < 0 || settings.Checker.Type == naming.CheckNone {
		return Result{Text: "this node does not know the instance"}
	}
	select {
	case c.guests <- struct{}{}:
	case <-ctx.Done():
		return Result{Text: "this node has too many probes under way"}
	}
	defer func() { <-c.guests }()
	return c.single(ctx, endpointOf(published[n], settings))
}

// note remembers that an address has answered.
func (c *Checker) note(t *target, r Result, now time.Time) {
	if r.Node != c.cfg.Node || r.Class == Inconclusive || r.Class == Misconfigured || r.Class == NoAnswer {
		return
	}
	if c.heard[0].ip != t.ip {
		c.heard[1] = c.heard[0]
	}
	c.heard[0] = contact{t.ip, now}
}

// contacted reports whether another machine has sent this node anything since then.
func (c *Checker) contacted(ip string, since time.Time) bool {
	return c.remote().After(since) || slices.ContainsFunc(c.heard[:], func(h contact) bool {
		address, err := netip.ParseAddr(h.ip)
		return h.ip != ip && h.at.After(since) && (err != nil || !address.IsLoopback())
	})
}

// write stores the health of instances that have another one. It reports whether all have it.
func (c *Checker) write(uses []use, want health, own Result, others []Result, now time.Time) bool {
	if !slices.ContainsFunc(uses, func(u use) bool { return u.shown != want }) {
		return true
	}
	nodes := []string{own.Node}
	for _, o := range others {
		if (o.Class == Passed) == (want == healthy) && o.Class > Misconfigured {
			nodes = append(nodes, o.Node)
		}
	}
	done := true
	for _, u := range uses {
		if u.shown == want {
			continue
		}
		verdict := naming.Verdict{Healthy: want == healthy, SinceMs: now.UnixMilli(), Nodes: strings.Join(nodes, " ")}
		if want == unhealthy {
			verdict.Reason = naming.Clip(own.Text)
		}
		value, err := json.Marshal(verdict)
		if err == nil {
			key := consistency.VerdictKey(u.service.Value(), u.instance.Key())
			ctx, cancel := context.WithTimeout(c.ctx, writeTimeout)
			err = c.store.Update(ctx, consistency.Update{RecordKey: key, Value: value})
			cancel()
		}
		if err != nil {
			c.log.Debug("verdict is not stored yet", "service", u.service.Value().String(), "instance", u.instance.Key().Address(), "err", err)
			done = false
			continue
		}
		c.metrics.verdicts.WithLabelValues(want.String()).Inc()
		if u.shown != unknown || want == unhealthy {
			c.log.Info("health changed", "event", want.String(), "service", u.service.Value().String(), "instance", u.instance.Key().Address(), "reason", verdict.Reason, "nodes", verdict.Nodes)
		}
	}
	return done
}

// forget deletes the verdict of an instance that is gone or no longer checked.
func (c *Checker) forget(svc naming.ServiceKey, k naming.InstanceKey) {
	ctx, cancel := context.WithTimeout(c.ctx, writeTimeout)
	defer cancel()
	record := c.store.Record(consistency.VerdictKey(svc, k))
	if record.Version == 0 {
		return
	}
	if err := c.store.Update(ctx, consistency.Update{RecordKey: record.RecordKey, Delete: true, IfVersion: &record.Version}); err != nil {
		c.timers.At(time.Now().Add(writeTimeout), func(time.Time) { c.plan(svc) })
	}
}

// String returns the word for logs and metrics.
func (h health) String() string { return [...]string{"unknown", "healthy", "unhealthy"}[h] }

// describe has a text for each event.
//
//nolint:gochecknoglobals // constants
var describe = map[string]string{
	eventDisputed:      "another node reaches an instance that this node does not reach; it stays healthy",
	eventUnreachable:   "an instance was never reached; it is shown as registered",
	eventMisconfigured: "an instance cannot be checked with these settings",
	eventFlapping:      "an instance changes its health often; it has to pass more probes",
	eventFrozen:        "this node receives nothing from other machines and may be disconnected itself; no health changes",
}
