package peers

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/distro"
	"rollcall/internal/problem"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/frontend/nacos" //nolint:depguard // the test checks what a client sees
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
	"rollcall/server/internal/service/timers"
)

func service() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: "a"}
}

func host(ip string) *naming.Registration {
	i := naming.NewRegistration(ip, 80)
	return &i
}

// pair is two nodes with one ephemeral store, as if replication took no time. Clients send
// their requests to n1, and are assigned to n2.
type pair struct {
	n1, n2 *node
	broken atomic.Bool // n2 does not answer n1

	mu     sync.Mutex
	calls  map[string]int
	keeper string // the node that has the newest entry of the client
}

// node is one node of a pair.
type node struct {
	*registry.Registry
	tracker *presence.Tracker
	cluster *Cluster
}

// side is a node's view of the pair. Its ephemeral store keeps the timer of the one client of a
// test if the client's last statement was written here.
type side struct {
	*distro.Store
	*pair
	self string
}

func (s side) Owner(string) (string, bool) { return "n2", s.self == "n2" }

func (s side) Publish(ctx context.Context, p consistency.Publication) error {
	s.keep()
	return s.Store.Publish(ctx, p)
}

func (s side) Heartbeat(svc naming.ServiceKey, publisher string) (*naming.Registration, error) {
	s.keep()
	return s.Store.Heartbeat(svc, publisher)
}

func (s side) keep() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keeper = s.self
}

func (s side) OwnsTimer(svc naming.ServiceKey, publisher string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.keeper == s.self && s.Store.OwnsTimer(svc, publisher)
}

// leader is a persistent store that leads.
type leader struct{}

func (leader) State() raftstore.State { return raftstore.State{LeaderName: "n1"} }

func (leader) Electorate() (awaitsVote, lacksVoter bool) { return false, false }

func (leader) Leads() (term uint64, complete bool) { return 1, true }

func (leader) PeersChanged() {}

func (leader) Members() []string { return nil }

func (leader) Removed() []string { return nil }

func (leader) WhileLeads(ctx context.Context, _ string) (context.Context, context.CancelFunc) {
	return context.WithCancel(ctx)
}

func (s side) Call(ctx context.Context, node, method string, request, reply proto.Message) error {
	s.mu.Lock()
	s.calls[method]++
	s.mu.Unlock()
	if method == "State" {
		return nil
	}
	if node != "n2" {
		return errors.New("only n1 forwards requests")
	}
	if s.broken.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	return s.n2.answer(ctx, s.Store, method, request, reply)
}

// answer serves a call as over the network, its error included.
func (n *node) answer(ctx context.Context, ephemeral *distro.Store, method string, request, reply proto.Message) error {
	s := &Service{Handlers: Handlers{Registry: n.Registry, Presence: n.tracker, Ephemeral: ephemeral}, log: problem.NewReporter(nil)}
	var got proto.Message
	var err error
	switch q := request.(type) {
	case *peerpb.RegisterRequest:
		got, err = s.register(ctx, q)
	case *peerpb.DeregisterRequest:
		got, err = s.deregister(ctx, q)
	case *peerpb.BeatRequest:
		got, err = s.beat(ctx, q)
	case *peerpb.RenewRequest:
		got, err = s.renew(ctx, q)
	default:
		err = errors.New(method)
	}
	if err != nil {
		return callError("n2", status.Convert(statusOf(err)).Err())
	}
	proto.Merge(reply, got)
	return nil
}

// paired runs a test on the two, started, in a bubble.
func paired(t *testing.T, run func(t *testing.T, p *pair)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := &pair{calls: make(map[string]int)}
		ephemeral, err := distro.New(distro.Config{Node: "n2", Boot: 1}, problem.NewReporter(nil))
		require.NoError(t, err)
		persistent := storetest.NewFake()
		p.n1, p.n2 = p.start(t, "n1", ephemeral, persistent), p.start(t, "n2", ephemeral, persistent)
		p.n2.tracker.Connect(func(_ string, alive func()) { go alive() })
		require.NoError(t, ephemeral.Start(p.n2.tracker))
		defer func() { require.NoError(t, ephemeral.Close()) }()
		run(t, p)
	})
}

func (p *pair) start(t *testing.T, self string, ephemeral *distro.Store, persistent *storetest.Fake) *node {
	t.Helper()
	log, metrics := problem.NewReporter(nil), prometheus.NewRegistry()
	s := side{ephemeral, p, self}
	n := &node{cluster: newCluster(nodes{"n2": {Name: "n2"}}, s, leader{}, s, log)}
	n.cluster.client = newClient(nodes{}, peernet.New("", problem.NewReporter(nil)))
	router := consistency.NewRouter(s, persistent)
	wheel, state := timers.New(log.Logger), new(presence.DrainState)
	n.tracker = presence.New(presence.Config{Remember: time.Minute}, router, s, wheel, state, log.Logger)
	engine, err := push.New(push.DefaultConfig(), log, metrics)
	require.NoError(t, err)
	n.Registry = registry.New(registry.Config{
		BeatInterval: naming.DefaultBeatInterval, CacheTime: 10 * time.Second, EmptyServiceExpiry: time.Minute,
		OverrideExpiry: time.Minute, MetadataLimit: naming.DefaultMetadataLimit,
	}, router, n.tracker, wheel, state, engine, n.cluster, nil, log, metrics)
	runtest.Serve(t, n.cluster.Run)
	runtest.Start(t, wheel.Run)
	n.Connect(nil)
	runtest.Start(t, n.Run)
	synctest.Wait()
	return n
}

func (n *node) register(t *testing.T, svc naming.ServiceKey, i *naming.Registration) {
	t.Helper()
	require.NoError(t, n.RegisterAddress(t.Context(), svc, i))
}

// beat sends a light heartbeat of 10.0.0.1 and returns whether the instance is known.
func (n *node) beat(t *testing.T) bool {
	t.Helper()
	a, err := n.Beat(t.Context(), service(), "10.0.0.1", 80, nil)
	require.NoError(t, err)
	return a.Known
}

// hosts returns the addresses that a client sees of a service.
func (n *node) hosts(svc naming.ServiceKey) []string {
	out := []string{}
	for _, i := range n.ServiceInfo(svc, naming.Filter{}).Hosts {
		out = append(out, i.IP)
	}
	return out
}

// asked returns how often n2 was called.
func (p *pair) asked(method string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.calls[method]
}

// beatFor sends heartbeats to n1 for a time, each 5 s.
func (p *pair) beatFor(t *testing.T, d time.Duration) {
	t.Helper()
	for range d / (5 * time.Second) {
		time.Sleep(5 * time.Second)
		require.True(t, p.n1.beat(t))
	}
}

func TestOwner_HeartbeatsElsewhereCount(t *testing.T) {
	paired(t, func(t *testing.T, p *pair) {
		p.n1.register(t, service(), host("10.0.0.1"))
		require.Equal(t, 1, p.asked("Register"))
		p.beatFor(t, time.Minute)
		require.Equal(t, []string{"10.0.0.1"}, p.n1.hosts(service()))
		require.Zero(t, p.asked("Beat"), "n1 answers by itself")
		require.InDelta(t, 12, p.asked("Renew"), 1)

		time.Sleep(14900 * ms)
		require.Equal(t, []string{"10.0.0.1"}, p.n1.hosts(service()))
		time.Sleep(400 * ms)
		i, err := p.n1.Instance(service(), host("10.0.0.1").Key())
		require.NoError(t, err)
		require.False(t, i.Healthy)
		require.True(t, p.n1.beat(t))
		require.Equal(t, 1, p.asked("Beat"), "what is to heal goes to the owner at once")
		require.Equal(t, []string{"10.0.0.1"}, p.n1.hosts(service()))
		time.Sleep(30300 * ms)
		require.Empty(t, p.n1.hosts(service()))
	})
}

func TestOwner_DeregistrationAndUnknownGoToTheOwner(t *testing.T) {
	paired(t, func(t *testing.T, p *pair) {
		require.False(t, p.n1.beat(t))
		require.Equal(t, 1, p.asked("Beat"))
		require.NoError(t, p.n1.DeregisterAddress(t.Context(), service(), true, naming.InstanceKey{IP: "10.0.0.1", Port: 80}))
		require.Equal(t, 1, p.asked("Deregister"), "it may be there and not yet here")
		a, err := p.n1.Beat(t.Context(), service(), "10.0.0.1", 80, host("10.0.0.1"))
		require.NoError(t, err)
		require.True(t, a.Known)
		require.Equal(t, []string{"10.0.0.1"}, p.n1.hosts(service()))
	})
}

func TestOwner_FaultsOfRequestsPassTheBorder(t *testing.T) {
	paired(t, func(t *testing.T, p *pair) {
		durable := host("10.0.0.9")
		durable.Ephemeral = false
		p.n2.register(t, service(), durable)
		err := p.n1.RegisterAddress(t.Context(), service(), host("10.0.0.1"))
		require.Equal(t, "Current service g@@a is persistent service, can't register ephemeral instance.", nacos.Text(err))
		require.ErrorContains(t, err, "takes no ephemeral instances")
		require.ErrorAs(t, err, new(*naming.InvalidError))
	})
}

// The node that receives the client's requests keeps the timer until the owner has received a
// heartbeat.
func TestOwner_SkippedWhenItDoesNotAnswer(t *testing.T) {
	paired(t, func(t *testing.T, p *pair) {
		p.broken.Store(true)
		began := time.Now()
		p.n1.register(t, service(), host("10.0.0.1"))
		require.Equal(t, ownerTimeout, time.Since(began))
		for n := range 24 {
			p.broken.Store(n < 12)
			time.Sleep(5 * time.Second)
			i, err := p.n1.Instance(service(), host("10.0.0.1").Key())
			require.NoError(t, err)
			require.True(t, i.Healthy, "heartbeat %d", n)
			require.True(t, p.n1.beat(t))
		}
		time.Sleep(30300 * ms)
		require.Empty(t, p.n1.hosts(service()))
	})
}
