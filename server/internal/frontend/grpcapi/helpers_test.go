package grpcapi

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/distro"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
	"rollcall/server/internal/service/timers"
)

const ms = time.Millisecond

// node is a front end that serves in memory, over a real registry. Its ephemeral store is that
// of a standalone node, the persistent one is a fake.
type node struct {
	configs *appconfig.Store
	ai      *ai.Catalog
	*Server
	registry   *interrupted
	persistent *storetest.Fake
	engine     *push.Engine
	router     *consistency.Router
	metrics    *prometheus.Registry
	status     problemtest.Status
	listener   *listener // nil over TCP
}

// interrupted is a registry whose registrations can be delayed or refused. Once
// begun, ephemeral ones do not end with the request.
type interrupted struct {
	*registry.Registry
	before atomic.Pointer[func() error] // runs before each registration; nil: nothing
}

func (r *interrupted) interrupt(before func() error) { r.before.Store(&before) }

func (r *interrupted) Register(
	ctx context.Context, svc naming.ServiceKey, connection string, i *naming.Registration,
) error {
	if before := r.before.Load(); before != nil {
		if err := (*before)(); err != nil {
			return err
		}
	}
	return r.Registry.Register(context.WithoutCancel(ctx), svc, connection, i)
}

func (r *interrupted) RegisterAddress(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) error {
	if before := r.before.Load(); before != nil {
		if err := (*before)(); err != nil {
			return err
		}
	}
	return r.Registry.RegisterAddress(ctx, svc, i)
}

// set makes these the only instances of a service.
func (n *node) set(t *testing.T, svc naming.ServiceKey, hosts ...*naming.Registration) {
	t.Helper()
	require.NoError(t, n.registry.RegisterBatch(t.Context(), svc, "publisher", hosts))
}

// hosts returns the addresses that clients see of a service.
func (n *node) hosts(svc naming.ServiceKey) []string {
	out := []string{}
	for _, i := range n.registry.ServiceInfo(svc, naming.Filter{}).Hosts {
		out = append(out, i.IP)
	}
	return out
}

// listener gives each connection an address of its own, as TCP does.
type listener struct {
	*bufconn.Listener
	mu   sync.Mutex
	port int // of the next connection
}

type addressed struct {
	net.Conn
	remote net.Addr
}

func (a addressed) RemoteAddr() net.Addr { return a.remote }

func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.port++
	return addressed{c, &net.TCPAddr{IP: net.IPv4(10, 0, 0, 7), Port: l.port}}, nil
}

// start returns a front end that serves until the end of the test.
func start(t *testing.T, adjust ...func(*Config)) *node {
	t.Helper()
	cfg := Config{IP: "10.0.0.1", Idle: 7 * time.Second, Detect: 3 * time.Second, SetupWait: 100 * ms, Workers: 4}
	for _, a := range adjust {
		a(&cfg)
	}
	l := &listener{Listener: bufconn.Listen(256 << 10), port: 40000}
	n := serve(t, cfg, l)
	n.listener = l
	return n
}

// Grace periods of clients whose connection has closed.
const (
	grace     = 500 * ms
	moveGrace = 10 * time.Second
)

// serve returns a front end on a listener that serves until the end of the test.
func serve(t *testing.T, cfg Config, l net.Listener) *node {
	t.Helper()
	n := &node{persistent: storetest.NewFake(), metrics: prometheus.NewRegistry()}
	log, status := problemtest.Part()
	n.status = status
	ephemeral, err := distro.New(distro.Config{Node: "n1", Boot: 1}, problem.NewReporter(nil))
	require.NoError(t, err)
	n.engine, err = push.New(push.DefaultConfig(), log, n.metrics)
	require.NoError(t, err)
	router := consistency.NewRouter(ephemeral, n.persistent)
	wheel, state := timers.New(log.Logger), new(presence.DrainState)
	tracker := presence.New(presence.Config{Grace: grace, MoveGrace: moveGrace}, router, ephemeral, wheel, state, log.Logger)
	n.registry = &interrupted{Registry: registry.New(registry.Config{
		BeatInterval: naming.DefaultBeatInterval, CacheTime: 10 * time.Second, EmptyServiceExpiry: time.Minute,
		MetadataLimit: naming.DefaultMetadataLimit,
	}, router, tracker, wheel, state, n.engine, registry.Standalone{Clock: ephemeral}, nil, log, n.metrics)}
	n.router = router
	guard := access.New(access.Config{Observe: true, TokenTTL: time.Hour}, router, peernet.New("", log), log, nil)
	n.configs = appconfig.New(router, guard, appconfig.DefaultLimits(), log, nil)
	n.persistent.Listen(n.configs.Changed)
	n.ai = ai.New(n.configs, n.registry)
	n.persistent.Listen(n.ai.Changed)
	runtest.Start(t, n.configs.Run)
	gate := access.NewGate(guard, n.registry, Backend{n.registry, n.configs, n.ai})
	n.Server = New(cfg, l, gate, n.registry, n.engine, guard, log, n.metrics)
	runtest.Start(t, wheel.Run)
	tracker.Connect(n.Ask)
	require.NoError(t, ephemeral.Start(tracker))
	t.Cleanup(func() { require.NoError(t, ephemeral.Close()) })
	n.engine.Connect(n.registry)
	runtest.Start(t, n.engine.Run)
	n.registry.Connect(n.Server)
	runtest.Start(t, n.registry.Run)
	runtest.Serve(t, n.Run)
	return n
}

// client is one connection, at the level of messages.
type client struct {
	*grpc.ClientConn
	n      *node
	stream grpc.ClientStream

	mu  sync.Mutex
	got []*wire.Payload // from the stream
	end error           // of the stream; nil: it is open
}

// dial returns a connection without a setup.
func (n *node) dial(t *testing.T, options ...grpc.DialOption) *client {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///node", append([]grpc.DialOption{
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return n.listener.DialContext(ctx) }),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})),
		grpc.WithStaticStreamWindowSize(64 << 10), // tests fill it
	}, options...)...)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return &client{ClientConn: conn, n: n}
}

// call sends a unary request and returns the answer as "Type body".
func (c *client) call(t *testing.T, typ, body string) string {
	t.Helper()
	answer := new(wire.Payload)
	require.NoError(t, c.Invoke(t.Context(), "/Request/request", &wire.Payload{Type: typ, Body: [][]byte{[]byte(body)}}, answer))
	require.Empty(t, answer.ClientIP)
	require.Empty(t, answer.Headers)
	return answer.Type + " " + string(answer.JSON())
}

// open opens the stream and records its messages.
func (c *client) open(t *testing.T) {
	t.Helper()
	c.openSilent(t)
	stream := c.stream
	go func() {
		for {
			p := new(wire.Payload)
			err := stream.RecvMsg(p)
			c.mu.Lock()
			if err == nil {
				c.got = append(c.got, p)
			} else {
				c.end = err
			}
			c.mu.Unlock()
			if err != nil {
				return
			}
		}
	}()
}

// openSilent opens the stream without reading it.
func (c *client) openSilent(t *testing.T) {
	t.Helper()
	var err error
	c.stream, err = c.NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/BiRequestStream/requestBiStream")
	require.NoError(t, err)
}

// say sends a message on the stream.
func (c *client) say(t *testing.T, typ, body string) {
	t.Helper()
	require.NoError(t, c.stream.SendMsg(&wire.Payload{Type: typ, ClientIP: "10.0.0.9", Body: [][]byte{[]byte(body)}}))
}

const namingSetup = `{"clientVersion":"Nacos-Go-Client:v2.3.5","tenant":"","labels":{"module":"naming","source":"sdk","AppName":"shop"},"clientAbilities":{}}`

// messages returns the messages on the stream since its last call.
func (c *client) messages() []*wire.Payload {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := c.got
	c.got = nil
	return out
}

// ended returns how the stream ended, nil while it is open.
func (c *client) ended() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.end
}

// alive reports whether the transport is connected.
func (c *client) alive() bool { return c.GetState() == connectivity.Ready }

func host(ip string) *naming.Registration {
	i := naming.NewRegistration(ip, 80)
	return &i
}

func service(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

// named is the beginning of a request's body that names a service.
func named(name string) string {
	return `{"namespace":"public","groupName":"g","serviceName":"` + name + `"`
}

// counter returns the value of a metric.
func (n *node) counter(t *testing.T, name string) int {
	t.Helper()
	families, err := n.metrics.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() == name {
			m := f.GetMetric()[0]
			return int(m.GetCounter().GetValue() + m.GetGauge().GetValue())
		}
	}
	t.Fatalf("no metric %s", name)
	return 0
}

// useGuard replaces the guard, which only observes.
func (n *node) useGuard(guard *access.Guard) {
	n.mu.Lock() // reviewAccess takes it before it reads the guard
	defer n.mu.Unlock()
	n.guard = guard
	n.gate = access.NewGate(guard, n.registry, Backend{n.registry, n.configs, n.ai})
}
