package httpapi

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/distro"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/service/credentials"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
	"rollcall/server/internal/service/timers"
)

const (
	wait = 20 * time.Second
	form = "application/x-www-form-urlencoded"
)

// node is a front end on the loopback, over a real registry. Its ephemeral store is that of a
// standalone node, the persistent one is a fake.
type node struct {
	backend Backend
	*Server
	listener   net.Listener
	port       *web.Server
	registry   *registry.Registry
	persistent *replica
	engine     *push.Engine
	guard      *access.Guard
	vault      *credentials.Vault
	router     *consistency.Router
	metrics    *prometheus.Registry
	status     problemtest.Status
}

// replica is a persistent store that can be behind the leader.
type replica struct {
	*storetest.Fake
	wait func() error // returns when the store has all acknowledged writes
}

func (r *replica) WaitConsistent(context.Context) error { return r.wait() }

// connections are those of the gRPC front end.
type connections []naming.Client

func (c connections) Connections() int { return len(c) }

func (c connections) Clients() []naming.Client { return c }

// start returns a front end that serves until the end of the test.
func start(t *testing.T, adjust ...func(*push.Config)) *node {
	t.Helper()
	return serve(t, operator{}, adjust...)
}

// serve returns a front end with these operator calls that serves until the end of the test.
func serve(t *testing.T, o Operator, adjust ...func(*push.Config)) *node {
	t.Helper()
	n := open(t, Config{Version: "1.2.3"}, o, adjust...)
	n.run(t)
	return n
}

// operator is the only node of its cluster. Tests embed it and add the calls that they make.
type operator struct{ Operator }

func (operator) Nodes() []api.NodeState {
	return []api.NodeState{{Name: "n1", Self: true}, {Name: "n2", Unreachable: "does not answer calls"}}
}

func (operator) AwaitApplied(context.Context) []string { return nil }

func (operator) Machine() (load, memory float64) { return 0.5, 0.25 }

func (operator) RemoteSubscribers(context.Context, naming.ServiceKey) []push.Subscription {
	return nil
}

// open returns a front end on the loopback that is not started.
func open(t *testing.T, cfg Config, o Operator, adjust ...func(*push.Config)) *node {
	t.Helper()
	times := push.DefaultConfig()
	for _, a := range adjust {
		a(&times)
	}
	n := &node{metrics: prometheus.NewRegistry(), persistent: &replica{storetest.NewFake(), func() error { return nil }}}
	var err error
	n.engine, err = push.New(times, problem.NewReporter(nil), n.metrics)
	require.NoError(t, err)
	ephemeral, err := distro.New(distro.Config{Node: "n1", Boot: 1}, problem.NewReporter(nil))
	require.NoError(t, err)
	log, status := problemtest.Part()
	n.status = status
	router := consistency.NewRouter(ephemeral, n.persistent)
	wheel, state := timers.New(log.Logger), new(presence.DrainState)
	tracker := presence.New(presence.Config{Grace: wait, MoveGrace: wait, Remember: wait}, router, ephemeral, wheel, state, log.Logger)
	n.guard = access.New(access.Config{Observe: true, TokenTTL: time.Hour}, router, peernet.New("", log), log, nil)
	n.vault = credentials.New(router, n.guard, log)
	n.registry = registry.New(registry.Config{
		Address: "10.0.1.1:8848", BeatInterval: naming.DefaultBeatInterval, CacheTime: 10 * time.Second,
		EmptyServiceExpiry: time.Hour, OverrideExpiry: time.Hour, MetadataLimit: naming.DefaultMetadataLimit,
	}, router, tracker, wheel, state, n.engine, registry.Standalone{Clock: ephemeral}, n.vault, log, n.metrics)
	n.engine.Connect(n.registry)
	runtest.Start(t, n.engine.Run)
	runtest.Start(t, wheel.Run)
	tracker.Connect(func(_ string, alive func()) { go alive() })
	require.NoError(t, ephemeral.Start(tracker))
	t.Cleanup(func() { require.NoError(t, ephemeral.Close()) })
	n.registry.Connect(connections{
		{ID: "1_10.0.0.7_5", Ephemeral: true, Connection: true, App: "shop", Agent: "Nacos-Java-Client:v2.2.0", IP: "10.0.9.9", Port: 5},
	})
	runtest.Start(t, n.registry.Run)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	n.router = router
	configs := appconfig.New(router, n.guard, appconfig.DefaultLimits(), log, nil)
	n.persistent.Listen(configs.Changed)
	runtest.Start(t, configs.Run)
	transit := confirm.NewTransit(confirm.Undisturbed("n1"))
	catalog := ai.New(configs, n.registry)
	n.persistent.Listen(catalog.Changed)
	n.backend = Backend{n.registry, o, configs, delivery.New(fanout.New("n1", nil), configs, router, transit), catalog}
	n.listener, cfg.Port = l, l.Addr().(*net.TCPAddr).Port
	n.Server = New(cfg, socket, access.NewGate(n.guard, n.registry, n.backend), n.registry, n.engine, n.guard, n.metrics, log)
	n.port = web.New(web.Config{ShutdownTimeout: wait}, l, log, n.FrontEnd())
	return n
}

// run serves until the result is called, or the test ends.
func (n *node) run(t *testing.T) (stop func()) {
	t.Helper()
	stopUDP := runtest.Serve(t, n.Run)
	stopHTTP := runtest.Serve(t, func(ctx context.Context) error { return n.port.Run(ctx, time.Now) })
	return func() {
		stopHTTP()
		stopUDP()
	}
}

// paths returns the routes by path and method.
func (n *node) paths() map[string]map[string]web.Route {
	out := make(map[string]map[string]web.Route)
	for _, r := range n.FrontEnd().Routes {
		if out[r.Path] == nil {
			out[r.Path] = make(map[string]web.Route)
		}
		out[r.Path][r.Method] = r
	}
	return out
}

// set makes these the only instances of the service g@@s.
func (n *node) set(t *testing.T, hosts ...*naming.Registration) {
	t.Helper()
	require.NoError(t, n.registry.RegisterBatch(t.Context(), naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}, "publisher", hosts))
}

// response is an answer as the client sees it.
type response struct {
	status int
	body   string
	header http.Header
}

// do sends "METHOD /path?query" with a form body, on a connection of its own.
func (n *node) do(t *testing.T, request string, header http.Header, body url.Values) response {
	t.Helper()
	method, target, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.listener.Addr().String()+target, bytes.NewBufferString(body.Encode()))
	require.NoError(t, err)
	if len(body) > 0 {
		req.Header.Set("Content-Type", form)
	}
	maps.Copy(req.Header, header)
	client := &http.Client{
		Transport: &http.Transport{DisableKeepAlives: true}, Timeout: wait,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	resp, err := client.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return response{resp.StatusCode, string(b), resp.Header}
}

func host(ip string, change ...func(*naming.Registration)) *naming.Registration {
	i := naming.NewRegistration(ip, 80)
	for _, c := range change {
		c(&i)
	}
	return &i
}

// anonymous returns a caller without a login.
func (n *node) anonymous(t *testing.T) (caller *access.Caller) {
	t.Helper()
	require.NoError(t, n.gate.Serve(t.Context(), access.Request{Permission: access.Open}, func(_ context.Context, p *access.Pass[Backend]) error {
		caller = p.Caller()
		return nil
	}))
	return caller
}

// useGuard replaces the guard, which only observes.
func (n *node) useGuard(guard *access.Guard) {
	n.guard, n.Server.guard, n.gate = guard, guard, access.NewGate(guard, n.registry, n.backend)
}
