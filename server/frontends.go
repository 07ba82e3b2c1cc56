package server

import (
	"net"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"rollcall/internal/problem"
	"rollcall/server/access"
	"rollcall/server/grpcapi"
	"rollcall/server/httpapi"
	"rollcall/server/internal/baseline"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/rotation"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/proposal"
	"rollcall/server/internal/drain"
	"rollcall/server/internal/frontend/adminapi"
	"rollcall/server/internal/frontend/console"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/explain"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/monitor/live"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/search"
)

// newGRPC makes the gRPC front end. It precedes the others, because the registry and the operator need its connections.
func (n *Node) newGRPC(u *useCases) *grpcapi.Server {
	gate := access.NewGate(n.guard, n.registry, grpcapi.Backend{Registry: n.registry, Configs: n.configs})
	cfg := n.cfg.grpc(u.tls)
	cfg.Copies, cfg.Links = copySupport{u.members, n.persistent}, links.NewBoard(u.fanout)
	cfg.Published, cfg.Closed = n.router.Store(true).Published, u.recipients.Closed
	cfg.Admission = n.admission
	return grpcapi.NewWithReporter(cfg, n.grpc, gate, n.registry, u.push, n.guard, n.log, n.metrics)
}

// addFrontEnds adds gRPC, the Nacos HTTP API with UDP, our own API with the console, and DNS.
func (n *Node) addFrontEnds(u *useCases, clients *grpcapi.Server, op operator, transit *confirm.Transit) error {
	n.add("grpc", clients.Start, clients.Close)

	listeners := delivery.New(u.fanout, n.configs, n.router, transit)
	gate := access.NewGate(n.guard, n.registry, httpapi.Backend{Registry: n.registry, Operator: op, Configs: n.configs, Listeners: listeners})
	cfg := httpapi.Config{Version: n.version, Port: n.http.Addr().(*net.TCPAddr).Port, Console: n.cfg.consoleOnMainPort()}
	cfg.Admission = n.admission
	nacosAPI := httpapi.NewWithReporter(cfg, n.udp, gate, n.registry, u.push, n.guard, n.metrics, n.log)
	n.add("udp", nacosAPI.Start, nacosAPI.Close)

	backend := n.newBackend(u, op, transit, listeners, clients, nacosAPI)
	webhooks, err := n.newWebhooks(u, backend.Audit, backend.Overview.Latest)
	if err != nil {
		return err
	}
	backend.Webhooks = webhooks
	n.serveHTTP(u.tls, backend.Log, nacosAPI.FrontEnd(), adminapi.New(access.NewGate(n.guard, n.registry, backend)))
	return n.serveDNS()
}

// newBackend returns the backend of our own API, with the use cases that only that API calls.
func (n *Node) newBackend(u *useCases, op operator, transit *confirm.Transit, listeners *delivery.Directory,
	clients, nacosAPI callers.FrontEnd,
) *adminapi.Backend {
	activity := live.NewActivity(n.cfg.Node, u.push.Delays)
	n.run("activity", activity.Run)
	proposals := proposal.New(n.router, n.configs, listeners, n.guard, n.log)
	n.run("proposals", proposals.Run)
	past, matcher, linked := n.newHistory(u, op.Operator, clients)
	n.watchStores(u, past, activity)
	reporter, directory := n.newOverview(u, op.Operator, clients, past, linked)
	subscribers := callers.New(u.fanout, u.push)
	waiter := drain.NewWaiter(u.fanout, u.push, n.registry, n.persistent, transit)
	facts := explain.Sources{
		Registry: n.registry, Router: n.router, Instances: directory, Events: u.events, Callers: subscribers, Waiter: waiter, Checker: u.checker,
		Conditions: n.log.Table,
	}
	connected := callers.NewDirectory(u.fanout, subscribers, n.router, n.presence, clients, nacosAPI)
	finder := &search.Finder{
		Registry: n.registry, Router: n.router, Configs: n.configs, Listeners: listeners, Clients: connected, Events: u.events,
		Nodes: op.Nodes, Outages: reporter.Outages,
	}
	return &adminapi.Backend{
		CA:            rotation.New(u.fanout, n.router, n.guard, n.configs),
		Audit:         audit.Reader{Store: n.persistent, SwitchDefault: n.registry.SwitchDefault},
		Registry:      n.registry,
		Baselines:     baseline.Store{Router: n.router},
		Instances:     directory,
		Configs:       n.configs,
		Listeners:     listeners,
		Proposals:     proposals,
		Events:        u.events,
		Callers:       subscribers,
		Drainer:       drain.New(n.registry, directory, waiter),
		Subscriptions: callers.NewCounts(u.fanout, u.push, n.registry.Search),
		Viewers:       u.viewers,
		Clients:       connected,
		Applications:  callers.NewApplications(u.fanout, op.Applications),
		Search:        finder,
		Accounts:      n.guard,
		Overview:      reporter,
		Recipients:    matcher,
		Refusals:      overview.NewRefusals(u.fanout, n.guard.Report),
		Activity:      activity,
		Explainer:     explain.New(facts, u.fanout),
		Operator:      op,
		Console:       n.consolePlace(),
		TLS:           u.tls,
		Metrics:       promhttp.HandlerFor(n.metrics, promhttp.HandlerOpts{}),
		Version:       n.version,
		Log:           n.log.With("component", "http"),
	}
}

// serveHTTP adds the main port, and that of the console if it has its own.
func (n *Node) serveHTTP(tls *access.TLS, log *problem.Reporter, nacosAPI, ownAPI web.FrontEnd) {
	if n.cfg.TLSCert != "" {
		n.files = append(n.files, reloadable{"certificate", tls.Reload})
	}
	if n.cfg.TLSClientCA != "" {
		n.files = append(n.files, reloadable{"client CA", tls.ReloadClientCA})
	}
	cfg := web.Config{ShutdownTimeout: n.cfg.ShutdownTimeout / 2, TLS: tls, ContextPath: n.cfg.contextPath(), Proxies: n.cfg.proxies()}
	cfg.ClientAddressHeader, cfg.RequireProxyProtocol = n.cfg.ClientAddressHeader, n.cfg.ProxyProtocol == proxyRequire
	frontEnds := []web.FrontEnd{nacosAPI, ownAPI}
	if n.cfg.consoleOnMainPort() {
		frontEnds = []web.FrontEnd{console.FrontEnd(), nacosAPI, ownAPI}
	}
	port := web.New(cfg, n.http, log, frontEnds...)
	n.add("http", port.Start, port.Close)
	if n.cfg.consoleOnOwnPort() {
		cfg.ShutdownTimeout /= 4 // the main port needs its half of the time afterwards
		cfg.ContextPath = ""
		own := web.New(cfg, n.console, log, console.Alone(ownAPI)...)
		n.add("console", own.Start, own.Close)
	}
}
