package registry

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/distro"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/timers"
)

const ms = time.Millisecond

// service returns the key of a service by a short name.
func service(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

// host returns an ephemeral instance on port 80.
func host(ip string, change ...func(*naming.Registration)) *naming.Registration {
	i := naming.NewRegistration(ip, 80)
	for _, c := range change {
		c(&i)
	}
	return &i
}

func persistent(i *naming.Registration) { i.Ephemeral = false }

func cluster(name string) func(*naming.Registration) {
	return func(i *naming.Registration) { i.Cluster = name }
}

// meta sets metadata from pairs of key and value.
func meta(pairs ...string) func(*naming.Registration) {
	return func(i *naming.Registration) {
		i.Metadata = naming.Metadata{}
		for n := 0; n < len(pairs); n += 2 {
			i.Metadata = i.Metadata.With(map[string]string{pairs[n]: pairs[n+1]})
		}
	}
}

// beatTimes sets how long an instance may be silent, in milliseconds.
func beatTimes(unhealthy, deleted string) func(*naming.Registration) {
	return meta(naming.MetaBeatInterval, "1", naming.MetaBeatTimeout, unhealthy, naming.MetaDeleteTimeout, deleted)
}

// fixture is a registry over the ephemeral store of a standalone node, a fake store of
// persistent data and a fake push engine.
type fixture struct {
	stop func() // ends Run
	*Registry
	*pushes
	connections *connections
	ephemeral   *distro.Store
	persistent  *storetest.Fake
	others      *others
	metrics     *prometheus.Registry
}

// others is a cluster whose leader the test chooses.
type others struct {
	Standalone
	term  atomic.Uint64 // of this node's leadership
	asked atomic.Int32  // for the term
}

func (o *others) Leads() uint64 {
	o.asked.Add(1)
	return o.term.Load()
}

func (o *others) IsLeader() bool { return o.term.Load() != 0 }

// pushes is a push engine that records notifications. A service has subscribers if
// watch says so.
type pushes struct {
	mu      sync.Mutex
	watches map[naming.ServiceKey]bool
	notices []naming.ServiceKey
	listen  func(naming.ServiceKey) // called with each notification; nil: nothing
	on      bool
}

func (p *pushes) Notify(k naming.ServiceKey) {
	p.mu.Lock()
	p.notices = append(p.notices, k)
	listen := p.listen
	p.mu.Unlock()
	if listen != nil {
		listen(k)
	}
}

func (p *pushes) HasSubscribers(k naming.ServiceKey) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.watches[k]
}

func (p *pushes) Subscriptions() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.watches)
}

func (p *pushes) Enable(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.on = on
}

func (p *pushes) enabled() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.on
}

func (p *pushes) watch(k naming.ServiceKey, on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.watches == nil {
		p.watches = make(map[naming.ServiceKey]bool)
	}
	p.watches[k] = on
}

// noticed returns the notifications since it was called last.
func (p *pushes) noticed() []naming.ServiceKey {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := p.notices
	p.notices = nil
	return out
}

// newFixture returns a registry without goroutines and timers.
func newFixture(tb testing.TB, adjust ...func(*config)) *fixture {
	tb.Helper()
	return open(tb, storetest.NewFake(), adjust...)
}

// config are the settings of a test that matter to the registry, the tracker or the ephemeral
// store.
type config struct {
	Config
	presence  presence.Config
	ephemeral distro.Config
}

func open(tb testing.TB, persistent *storetest.Fake, adjust ...func(*config)) *fixture {
	tb.Helper()
	cfg := config{
		Config: Config{
			Address: "10.0.1.1:8848", BeatInterval: naming.DefaultBeatInterval, CacheTime: 10 * time.Second,
			EmptyServiceExpiry: time.Minute, OverrideExpiry: time.Minute, MetadataLimit: naming.DefaultMetadataLimit,
		},
		presence:  presence.Config{Grace: 500 * ms, MoveGrace: 10 * time.Second},
		ephemeral: distro.Config{Node: "n1", Boot: 1},
	}
	for _, a := range adjust {
		a(&cfg)
	}
	cfg.presence.Remember = cfg.OverrideExpiry
	ephemeral, err := distro.New(cfg.ephemeral, problem.NewReporter(nil))
	require.NoError(tb, err)
	f := &fixture{
		pushes: new(pushes), connections: &connections{connected: 3},
		ephemeral: ephemeral, persistent: persistent, others: &others{Standalone: Standalone{ephemeral}}, metrics: prometheus.NewRegistry(),
	}
	f.others.term.Store(1)
	router, log := consistency.NewRouter(ephemeral, persistent), slog.New(slog.DiscardHandler)
	wheel, state := timers.New(log), new(presence.DrainState)
	tracker := presence.New(cfg.presence, router, ephemeral, wheel, state, log)
	f.Registry = New(cfg.Config, router, tracker, wheel, state, f.pushes, f.others, nil, problem.NewReporter(log), f.metrics)
	tracker.Connect(func(_ string, alive func()) { go alive() })
	require.NoError(tb, ephemeral.Start(tracker))
	tb.Cleanup(func() { require.NoError(tb, ephemeral.Close()) })
	return f
}

// connections stands for the gRPC front end.
type connections struct {
	connected int
	clients   []naming.Client
}

func (c *connections) Connections() int { return c.connected }

func (c *connections) Clients() []naming.Client { return c.clients }

// reopen returns a registry over the same persistent data, as after a crash.
func (f *fixture) reopen(t *testing.T, adjust ...func(*config)) *fixture {
	t.Helper()
	f.others.term.Store(0)
	return open(t, f.persistent, adjust...)
}

// begin starts the registry and closes it at the end of the test.
func (f *fixture) begin(t *testing.T) {
	t.Helper()
	runtest.Start(t, f.timers.Run)
	f.Connect(f.connections)
	f.stop = runtest.Start(t, f.Run)
}

// hosts returns what a client sees of a service, as words: "10.0.0.1" for a
// healthy instance, "10.0.0.1-" for an unhealthy one.
func (f *fixture) hosts(k naming.ServiceKey) []string {
	out := []string{}
	for _, i := range f.ServiceInfo(k, naming.Filter{}).Hosts {
		word := i.IP
		if !i.Healthy {
			word += "-"
		}
		out = append(out, word)
	}
	return out
}

// register registers an instance over HTTP.
func (f *fixture) register(t *testing.T, k naming.ServiceKey, i *naming.Registration) {
	t.Helper()
	require.NoError(t, f.RegisterAddress(t.Context(), k, i))
}

// beat sends a light heartbeat and tells whether the instance is known.
func (f *fixture) beat(t *testing.T, k naming.ServiceKey, ip string) bool {
	t.Helper()
	a, err := f.Beat(t.Context(), k, ip, 80, nil)
	require.NoError(t, err)
	return a.Known
}

// bubble runs a test on a started registry, in a bubble.
func bubble(t *testing.T, run func(t *testing.T, f *fixture), adjust ...func(*config)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, adjust...)
		f.begin(t)
		run(t, f)
	})
}

// fault requires an error of a family of rules and returns its text.
func fault(t *testing.T, want naming.Fault, err error) string {
	t.Helper()
	var invalid *naming.InvalidError
	require.ErrorAs(t, err, &invalid)
	require.Equal(t, want, invalid.Fault, invalid.Text)
	return invalid.Text
}

func (f *fixture) renameNamespace(t *testing.T, id, name string) error {
	t.Helper()
	return f.ChangeNamespace(t.Context(), f.router.Direct(), id, api.NamespaceChange{Name: &name, Description: new("")})
}
