package adminapi

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rollcall/internal/account"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/distro"
	"rollcall/internal/problem"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/proposal"
	"rollcall/server/internal/config/rollout"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/live"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/service/checks"
	checkcredentials "rollcall/server/internal/service/credentials"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
	"rollcall/server/internal/service/timers"
)

const wait = 20 * time.Second

// node is the front end on the loopback, over a real registry with a fake persistent store.
type node struct {
	address    string
	backend    *Backend
	persistent *storetest.Fake
	noLeader   atomic.Bool  // consistent reads fail
	failWrite  atomic.Int32 // the persistent write with this number fails, counted from when it is set
}

// follower is the persistent store of a node, which may lack a leader.
type follower struct {
	*storetest.Fake
	noLeader *atomic.Bool
}

func (f follower) WaitConsistent(context.Context) error {
	if f.noLeader.Load() {
		return consistency.ErrNoLeader
	}
	return nil
}

// operator is one of two nodes. Tests embed it and add the calls that they make.
type operator struct{ Operator }

func (operator) Nodes() []api.NodeState {
	return []api.NodeState{{Name: "n1", Self: true}, {Name: "n2", Unreachable: "does not answer calls"}}
}

func (operator) AwaitApplied(context.Context) []string { return nil }

func (operator) CompareNodes([]api.NodeState) {}

func (o operator) Survey(context.Context) []api.NodeState { return o.Nodes() }

func (operator) Checks(context.Context, naming.ServiceKey) api.Checks {
	return api.Checks{Checks: []api.CheckState{{Namespace: "public", Group: "g", Service: "db"}}}
}

type noConnections struct{}

func (noConnections) Connections() int { return 0 }

func (noConnections) Clients() []naming.Client { return nil }

// start returns a node that refuses no caller, and serves until the end of the test.
func start(t *testing.T) *node {
	t.Helper()
	return serve(t, operator{})
}

// serve is start with these operator calls.
func serve(t *testing.T, o Operator) *node {
	t.Helper()
	return open(t, o, access.Config{Observe: true})
}

// enforcing are the default settings of a node.
func enforcing() access.Config {
	return access.Config{Anonymous: access.AnonymousAuto, AnonymousFrom: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, OperatorToken: "operator"}
}

// guarded returns a node with users: one without roles, one that reads, one that has the namespace shop,
// and an administrator.
func guarded(t *testing.T, more ...route) *node {
	t.Helper()
	n := open(t, operator{}, enforcing(), more...)
	require.NoError(t, n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "shop", "shop:*:*", "rw"))
	for name, roles := range map[string][]string{"nobody": nil, "reader": {account.RoleReader}, "shop": {"shop"}, "admin": {account.RoleAdmin}} {
		require.NoError(t, n.backend.Accounts.AddUser(t.Context(), name, "", roles...))
	}
	return n
}

// addNamespaces creates namespaces.
func (n *node) addNamespaces(t *testing.T, ids ...string) {
	t.Helper()
	for _, id := range ids {
		created := naming.Namespace{ID: id, Name: id}
		require.NoError(t, n.backend.Registry.CreateNamespace(t.Context(), n.backend.Router.Direct(), created))
	}
}

// login returns the header of a user.
func (n *node) login(t *testing.T, name string) http.Header {
	t.Helper()
	secret, err := n.backend.Accounts.AddSecret(t.Context(), name)
	require.NoError(t, err)
	return http.Header{"Authorization": {"Bearer " + secret}}
}

// open returns a node that also serves some routes of the test.
func open(t *testing.T, o Operator, cfg access.Config, more ...route) *node {
	t.Helper()
	n, metrics := &node{persistent: storetest.NewFake()}, prometheus.NewRegistry()
	engine, err := push.New(push.DefaultConfig(), problem.NewReporter(nil), metrics)
	require.NoError(t, err)
	ephemeral, err := distro.New(distro.Config{Node: "n1", Boot: 1}, problem.NewReporter(nil))
	require.NoError(t, err)
	log := problem.NewReporter(nil)
	router := consistency.NewRouter(ephemeral, flaky{follower{n.persistent, &n.noLeader}, &n.failWrite})
	wheel, state := timers.New(log.Logger), new(presence.DrainState)
	tracker := presence.New(presence.Config{Grace: wait, MoveGrace: wait, Remember: wait}, router, ephemeral, wheel, state, log.Logger)
	guard := access.New(cfg, router, peernet.New("", log), log, nil)
	vault := checkcredentials.New(router, guard, log)
	reg := registry.New(registry.Config{
		Address: "10.0.1.1:8848", BeatInterval: naming.DefaultBeatInterval, CacheTime: 10 * time.Second,
		EmptyServiceExpiry: time.Hour, OverrideExpiry: time.Hour, MetadataLimit: naming.DefaultMetadataLimit,
	}, router, tracker, wheel, state, engine, registry.Standalone{Clock: ephemeral}, vault, log, metrics)
	engine.Connect(reg)
	runtest.Start(t, engine.Run)
	runtest.Start(t, wheel.Run)
	tracker.Connect(func(_ string, alive func()) { go alive() })
	require.NoError(t, ephemeral.Start(tracker))
	t.Cleanup(func() { require.NoError(t, ephemeral.Close()) })
	reg.Connect(noConnections{})
	runtest.Start(t, reg.Run)
	configs := appconfig.New(router, guard, appconfig.DefaultLimits(), log, nil)
	router.Listen(configs.Changed)
	runtest.Start(t, configs.Run)
	transit := confirm.NewTransit(confirm.Undisturbed("n1"))
	n.backend = &Backend{Registry: reg, Configs: configs, Listeners: delivery.New(fanout.New("n1", nil), configs, router, transit), Accounts: guard, Operator: o, Metrics: promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}), Version: "1.2.3", Log: log}
	n.backend.Router = router
	n.backend.AI = ai.New(configs, reg)
	router.Listen(n.backend.AI.Changed)
	n.backend.Proposals = proposal.New(router, configs, n.backend.Listeners, guard, log)
	checker := checks.New(checks.Config{Node: "n1", Rate: 100, InFlight: 10, Loopback: true}, n.persistent, ephemeral, vault,
		checks.Alone{}, wheel, reg.Switches, guard.Last, log, metrics)
	runtest.Start(t, checker.Run)
	n.backend.Instances = instances.New(reg, router, tracker, checker, nil, fanout.New("n1", nil))
	past := history.New("", router, nil, fanout.New("n1", nil), log)
	n.backend.Overview = overview.New(overview.Sources{History: past}, fanout.New("n1", nil), log.Logger)
	follows := func() bool { return false } // the tests of integration judge gray releases
	rollouts := rollout.Sources{Records: router, Configs: configs, Transit: transit, Leads: follows}
	n.backend.Rollouts = rollout.New(rollouts, fanout.New("n1", nil), log)
	runtest.Start(t, n.backend.Rollouts.Run)
	n.backend.Viewers = new(live.Hub)
	reg.Listen(n.backend.Viewers.Changed)
	n.backend.Subscriptions = callers.NewCounts(fanout.New("n1", nil), engine, reg.Search)
	g := access.NewGate(guard, reg, n.backend)
	f := New(g)
	for _, r := range more {
		f.Routes = append(f.Routes, r(g))
	}
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	n.address = l.Addr().String()
	port := web.New(web.Config{ShutdownTimeout: wait}, l, log, f)
	runtest.Serve(t, func(ctx context.Context) error { return port.Run(ctx, time.Now) })
	return n
}

// response is an answer as the client sees it.
type response struct {
	status int
	body   string
	header http.Header
}

// do sends "METHOD /path?query" with a form body.
func (n *node) do(t *testing.T, request string, header http.Header, form url.Values) response {
	t.Helper()
	return n.send(t, request, header, "application/x-www-form-urlencoded", form.Encode())
}

// send sends "METHOD /path?query" on a connection of its own.
func (n *node) send(t *testing.T, request string, header http.Header, contentType, body string) response {
	t.Helper()
	method, target, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.address+target, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Content-Type", contentType)
	maps.Copy(req.Header, header)
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: wait}).Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return response{resp.StatusCode, string(b), resp.Header}
}

// requireError checks the shape of an error, and that its text or hint has some words.
func (r response) requireError(t *testing.T, status int, code api.Code, words string) {
	t.Helper()
	var e api.Error
	require.NoError(t, json.Unmarshal([]byte(r.body), &e), r.body)
	require.Equal(t, code, e.Code, r.body)
	require.Equal(t, status, r.status, r.body)
	require.Equal(t, web.JSON, r.header.Get("Content-Type"))
	require.NotEmpty(t, e.Text)
	require.NotEmpty(t, e.Hint)
	require.Contains(t, e.Error(), words)
}
