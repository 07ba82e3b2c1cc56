package server

import (
	"net"
	"time"

	"rollcall/server/internal/monitor/process"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/rotation"
	"rollcall/server/internal/cluster/stagger"
	"rollcall/server/internal/config/baseline"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/proposal"
	"rollcall/server/internal/config/rollout"
	"rollcall/server/internal/frontend/adminapi"
	"rollcall/server/internal/frontend/console"
	"rollcall/server/internal/frontend/grpcapi"
	"rollcall/server/internal/frontend/httpapi"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/explain"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/search"
	"rollcall/server/internal/service/drain"
)

// nacosFrontEnds are the servers for applications, and the parts that depend on their connections.
type nacosFrontEnds struct {
	grpc      *grpcapi.Server
	http      *httpapi.Server
	transit   *confirm.Transit
	operator  operator
	listeners *delivery.Directory
	callers   *callers.Callers
	clients   *callers.Directory
}

func (n *Node) newNacosFrontEnds(u *useCases, levels *process.LogLevels) *nacosFrontEnds {
	f := &nacosFrontEnds{grpc: n.newGRPC(u), callers: callers.New(u.fanout, u.push)}
	f.transit = n.newTransit(u.stores, f, u.timers)
	f.operator = n.newOperator(u, f.grpc, levels)
	f.listeners = delivery.New(u.fanout, n.configs, n.router, f.transit)
	f.http = n.newNacosHTTP(u, f.operator, f.listeners)
	f.clients = callers.NewDirectory(u.fanout, f.callers, n.router, n.presence, f.grpc, f.http)
	return f
}

func (n *Node) newGRPC(u *useCases) *grpcapi.Server {
	gate := access.NewGate(n.guard, n.registry, grpcapi.Backend{Registry: n.registry, Configs: n.configs, AI: n.ai})
	cfg := n.cfg.grpc(u.tls)
	cfg.Links = links.NewBoard(u.fanout)
	cfg.Published, cfg.Closed = n.router.Store(true).Published, u.recipients.Closed
	cfg.Admission, cfg.Timers, cfg.Restarted = n.admission, u.timers, u.ranBefore
	cfg.Budget = n.budget
	cfg.Silent = u.events.ClientSilent
	cfg.Stagger = stagger.New(u.fanout, func() (string, time.Time) {
		state := n.persistent.State()
		return state.LeaderName, state.FirstElected
	})
	return grpcapi.New(cfg, n.grpc, gate, n.registry, u.push, n.guard, n.log, n.metrics)
}

// newNacosHTTP makes the Nacos HTTP API, with its pushes over UDP.
func (n *Node) newNacosHTTP(u *useCases, op operator, listeners *delivery.Directory) *httpapi.Server {
	gate := access.NewGate(n.guard, n.registry, httpapi.Backend{
		Registry: n.registry, Operator: op, Configs: n.configs, Listeners: listeners, AI: n.ai,
	})
	cfg := httpapi.Config{Version: n.version, Port: n.http.Addr().(*net.TCPAddr).Port, Console: n.cfg.consoleOnMainPort()}
	cfg.Admission = n.admission
	return httpapi.New(cfg, n.udp, gate, n.registry, u.push, n.guard, n.metrics, n.log)
}

// newBackend returns the backend of our own API, with the use cases that only that API calls.
func (n *Node) newBackend(u *useCases, f *nacosFrontEnds, d *diagnosis) *adminapi.Backend {
	waiter := drain.NewWaiter(u.fanout, u.push, n.registry, n.persistent, f.transit)
	facts := explain.Sources{
		Registry: n.registry, Router: n.router, Instances: d.instances, Events: u.events, Callers: f.callers, Waiter: waiter, Checker: u.checker,
		Conditions: n.log.Table,
	}
	finder := &search.Finder{
		Registry: n.registry, Router: n.router, Configs: n.configs, Listeners: f.listeners, Clients: f.clients, Events: u.events,
		Nodes: f.operator.Nodes, Outages: d.overview.Outages,
	}
	return &adminapi.Backend{
		CA:            rotation.New(u.fanout, n.router, n.guard, n.configs),
		Audit:         audit.Reader{Store: n.persistent, SwitchDefault: n.registry.SwitchDefault},
		Registry:      n.registry,
		Router:        n.router,
		Baselines:     baseline.Store{Router: n.router},
		Instances:     d.instances,
		Configs:       n.configs,
		AI:            n.ai,
		Listeners:     f.listeners,
		Proposals:     proposal.New(n.router, n.configs, f.listeners, n.guard, n.log),
		Rollouts:      n.newRollouts(u, f, d),
		Events:        u.events,
		Callers:       f.callers,
		Drainer:       drain.New(n.registry, d.instances, d.history, waiter),
		Subscriptions: callers.NewCounts(u.fanout, u.push, n.registry.Search),
		Viewers:       u.viewers,
		Clients:       f.clients,
		Applications:  callers.NewApplications(u.fanout, f.operator.Applications),
		Search:        finder,
		Accounts:      n.guard,
		Overview:      d.overview,
		Recipients:    d.recipients,
		Refusals:      overview.NewRefusals(u.fanout, n.guard.Report),
		Activity:      d.activity,
		Explainer:     explain.New(facts, u.fanout),
		Operator:      f.operator,
		Console:       n.consolePlace(),
		TLS:           u.tls,
		Metrics:       promhttp.HandlerFor(n.metrics, promhttp.HandlerOpts{}),
		Memory:        nodeMemory(),
		Version:       n.version,
		Log:           n.log.With("component", "http"),
	}
}

func (n *Node) newRollouts(u *useCases, f *nacosFrontEnds, d *diagnosis) *rollout.Runner {
	leads := func() bool {
		term, _ := n.persistent.Leads()
		return term != 0
	}
	runner := rollout.New(rollout.Sources{
		Records: n.router, Configs: n.configs, Transit: f.transit,
		Matcher: d.recipients, Instances: d.instances, Leads: leads,
	}, u.fanout, n.log)
	u.persistent.Listen(runner.Changed)
	return runner
}

// newWebServers returns the server of the main port, and that of the console if it has its own port.
func (n *Node) newWebServers(u *useCases, nacosAPI web.FrontEnd, backend *adminapi.Backend) (mainPort, consolePort *web.Server) {
	ownAPI, tls := adminapi.New(access.NewGate(n.guard, n.registry, backend)), u.tls
	if n.cfg.TLSCert != "" {
		n.files = append(n.files, reloadable{"certificate", tls.Reload})
	}
	if n.cfg.TLSClientCA != "" {
		n.files = append(n.files, reloadable{"client CA", tls.ReloadClientCA})
	}
	cfg := web.Config{ShutdownTimeout: n.cfg.ShutdownTimeout / 2, TLS: tls, ContextPath: n.cfg.contextPath(), Proxies: n.cfg.proxies()}
	cfg.Timers = u.timers
	cfg.Budget = n.budget
	cfg.ClientAddressHeader, cfg.RequireProxyProtocol = n.cfg.ClientAddressHeader, n.cfg.ProxyProtocol == proxyRequire
	frontEnds := []web.FrontEnd{nacosAPI, ownAPI}
	if n.cfg.consoleOnMainPort() {
		frontEnds = []web.FrontEnd{console.FrontEnd(), nacosAPI, ownAPI}
	}
	mainPort = web.New(cfg, n.http, backend.Log, frontEnds...)
	if n.cfg.consoleOnOwnPort() {
		cfg.ContextPath = ""
		consolePort = web.New(cfg, n.console, backend.Log, console.Alone(ownAPI)...)
	}
	return mainPort, consolePort
}

// grpcClients is the gRPC server as the registry counts it: without the connections that no client has set up, such as
// those with which peers and load balancers test the port.
type grpcClients struct{ *grpcapi.Server }

func (c grpcClients) Connections() int { return c.Present() }
