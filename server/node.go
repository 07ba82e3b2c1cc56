package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/distro"
	"rollcall/push"
	"rollcall/raftstore"
	"rollcall/server/access"
	"rollcall/server/appconfig"
	"rollcall/server/checks"
	"rollcall/server/grpcapi"
	"rollcall/server/httpapi"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/drain"
	"rollcall/server/internal/frontend/adminapi"
	"rollcall/server/internal/frontend/dnsapi"
	"rollcall/server/internal/inspect/audit"
	"rollcall/server/internal/inspect/callers"
	"rollcall/server/internal/inspect/explain"
	"rollcall/server/internal/inspect/instances"
	"rollcall/server/internal/inspect/live"
	"rollcall/server/internal/inspect/overview"
	"rollcall/server/internal/timers"
	"rollcall/server/peers"
	"rollcall/server/presence"
	"rollcall/server/registry"
)

// Node is one node of the registry. Use [New].
type Node struct {
	cfg        Config
	log        *slog.Logger
	http, grpc net.Listener
	console    net.Listener // may be http; nil: the console is off
	parts      []part       // in the order of their start

	persistent *raftstore.Store
	router     *consistency.Router
	guard      *access.Guard
	presence   *presence.Tracker
	drain      presence.DrainState
	registry   *registry.Registry
	configs    *appconfig.Store
	seed       *transfer.Seed
	dns        *dnsapi.Server   // nil: DNS is off
	lifecycle  *peers.Lifecycle // nil on a standalone node

	mu     sync.Mutex
	closed bool
}

// part is something that is started and closed.
type part struct {
	name         string
	start, close func() error
}

// New opens every listener and the data folder of a node. Nothing runs yet; Close must be
// called also if Start never is. version is shown to operators.
//
// Each part is a constructor argument of the parts that need it. Where two parts need each
// other, the earlier one gets the later one at its start.
func New(cfg Config, version string, log *slog.Logger) (n *Node, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	cfg = cfg.withDerived()
	if cfg.Node == "" {
		if cfg.Node, err = os.Hostname(); err != nil {
			return nil, fmt.Errorf("node is empty and the host has no name: %w", err)
		}
	}
	levels := new(logLevels)
	n = &Node{cfg: cfg, log: slog.New(levels.handler(log.Handler())).With("node", cfg.Node)}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
			n = nil
		}
	}()
	if err := convertFolder(cfg, n.log); err != nil {
		return n, err
	}

	// Ports of clients.
	if n.http, err = n.listen(listenTCP, cfg.Port, "port"); err != nil {
		return n, err
	}
	udp, err := new(net.ListenConfig).ListenPacket(context.Background(), "udp", n.http.Addr().String())
	if err != nil {
		return n, fmt.Errorf("listen for UDP acknowledgements: %w; choose another --port", err)
	}
	n.add("UDP socket", nil, func() error { return ignoreClosed(udp.Close()) })
	if n.grpc, err = n.listen(listenTCP, cfg.GRPCPort, "grpc-port"); err != nil {
		return n, err
	}
	consolePlace, err := n.listenForConsole()
	if err != nil {
		return n, err
	}
	metrics := prometheus.NewRegistry()
	liveHeap := collectors.WithGoCollectorRuntimeMetrics(collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile(`^/gc/heap/live:bytes$`)})
	metrics.MustRegister(collectors.NewGoCollector(liveHeap), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if cfg.Pprof != "" {
		p, err := newProfiles(cfg.Pprof)
		if err != nil {
			return n, err
		}
		n.add("profiles", p.start, p.close)
	}

	// Stores and other nodes. The persistent store is first: the identity of the node is in
	// its data folder.
	network := peernet.New(cfg.Cluster, n.log)
	secrets := newSecrets(cfg, network, n.log)
	if _, err := secrets.read(); err != nil {
		return n, err
	}
	if err := markLostData(cfg, n.log); err != nil {
		return n, err
	}
	var cluster *peers.Cluster // nil on a standalone node
	if n.persistent, err = raftstore.New(cfg.raft(network, n.log, metrics)); err != nil {
		if op := (*net.OpError)(nil); errors.As(err, &op) {
			err = fmt.Errorf("%w; choose another --raft-port", err)
		}
		return n, err
	}
	n.add("raftstore", func() error {
		if cluster == nil {
			return n.persistent.Start(nil)
		}
		return n.persistent.Start(cluster)
	}, n.persistent.Close)
	n.add("secret", func() error { return secrets.create(n.persistent) }, func() error { return nil })
	_, noBootFile := os.Stat(cfg.bootFile())
	boot, err := distro.NextBoot(cfg.bootFile())
	if err != nil {
		return n, err
	}
	var members *distro.Members
	if cfg.clustered() {
		if members, err = distro.NewMembers(cfg.members(network, n.persistent.ID(), version, boot, n.log, metrics)); err != nil {
			return n, err
		}
		n.add("members", members.Start, members.Close)
	}
	ephemeral, err := distro.New(cfg.distro(network, boot, members, n.persistent, n.log, metrics))
	if err != nil {
		return n, err
	}
	var persistent consistency.Persistent = n.persistent
	others := registry.Cluster(registry.Standalone{Clock: ephemeral})
	var service *peers.Service
	questions := fanout.New(cfg.Node, nil)
	if members != nil {
		cluster = peers.NewCluster(network, members, n.persistent, ephemeral, n.log, metrics)
		n.add("peers", cluster.Start, cluster.Close)
		persistent, others = cluster.Forward(n.persistent), cluster
		questions = fanout.New(cfg.Node, cluster)
		listener, err := n.listen(network.Listen, cfg.PeerPort, "peer-port")
		if err != nil {
			return n, err
		}
		service = peers.NewService(listener, n.log)
	}
	n.add("distro", func() error { return ephemeral.Start(n.presence) }, ephemeral.Close)
	router := consistency.NewRouter(ephemeral, persistent)
	n.router = router

	// What clients and operators ask for.
	engine, err := push.New(cfg.Push, n.log, metrics)
	if err != nil {
		return n, err
	}
	wheel := timers.New(n.log)
	n.presence = presence.New(cfg.presence(), router, ephemeral, wheel, &n.drain, n.log)
	notes := audit.NewNotes(router, n.log)
	n.add("audit", notes.Start, notes.Close)
	auditLog, err := n.openAudit()
	if err != nil {
		return n, err
	}
	token, err := newOperatorToken(cfg.DataDir, n.http.Addr().String())
	if err != nil {
		return n, err
	}
	guard := access.New(cfg.access(token, auditLog, notes.Add), router, network, n.log, metrics)
	n.guard = guard
	n.add("access", guard.Start, guard.Close)
	tls, err := access.NewTLS(cfg.tls(), guard, metrics)
	if err != nil {
		return n, err
	}
	sources, err := transfer.ParseSources(cfg.AppConfigSeed)
	if err != nil {
		return n, err
	}
	n.seed = transfer.NewSeed(sources, n.log)
	n.registry = registry.New(cfg.registry(), router, n.presence, wheel, &n.drain, engine, seeded{others, n.seed}, n.log, metrics)
	viewers := new(live.Hub)
	n.registry.Listen(viewers.Changed)
	nodesThatProbe := checks.Cluster(checks.Alone{})
	if cluster != nil {
		nodesThatProbe = cluster
	}
	checker := checks.New(cfg.checks(members), persistent, nodesThatProbe, wheel, n.registry.Switches, guard.Last, n.log, metrics)
	persistent.Listen(checker.Changed)
	if members != nil {
		members.Listen(func(distro.Event) { checker.Moved() })
	}
	eventLog := n.newEvents(boot, questions, members, engine, checker)
	eventLog.Follow(viewers.Recorded)
	configs := appconfig.New(router, guard, cfg.appConfig(), n.log, metrics)
	n.configs = configs
	persistent.Listen(configs.Changed)
	eventLog.WatchConfigs(configs)
	guard.ListenKeys(configs.Reload)
	grpcGate := access.NewGate(guard, n.registry, grpcapi.Backend{Registry: n.registry, Configs: configs})
	clients := grpcapi.New(cfg.grpc(tls), n.grpc, grpcGate, n.registry, engine, guard, n.log, metrics)
	transit := n.newTransit(noBootFile == nil, members, clients, wheel)
	callersOfNodes := callers.New(questions, engine)
	waiter := drain.NewWaiter(questions, engine, n.registry, n.persistent, transit)
	configListeners := delivery.New(questions, configs, router, transit)
	nodes := &peers.Operator{
		Version: version, Address: cfg.address(), GRPCAddress: cfg.grpcAddress(), Persistent: n.persistent, Ephemeral: ephemeral, DrainState: &n.drain,
		Registry: n.registry, Clients: clients, Cluster: cluster, Checker: checker, Secrets: sealing{secrets, guard, configs},
	}
	if service != nil {
		balancer := peers.NewBalancer(clients, cluster, &n.drain, cfg.MoveRate)
		nodes.Balancer = balancer
		n.add("peer service", func() error {
			return service.Start(peers.Handlers{
				Persistent: n.persistent, Registry: n.registry, Presence: n.presence, Ephemeral: ephemeral, Nodes: nodes,
				Subscribers: engine, Balancer: balancer, Checker: checker, Questions: questions,
			})
		}, service.Close)
		n.lifecycle = peers.NewLifecycle(cluster, members, n.persistent, ephemeral, &n.drain, balancer, cfg.ShutdownTimeout, n.log)
		n.add("permanent removal", nil, n.lifecycle.End) // after the front ends: see there
	}
	n.add("push", func() error { return engine.Start(n.registry) }, engine.Close)
	n.add("timers", wheel.Start, wheel.Close)
	n.add("registry", func() error { return n.registry.Start(clients) }, n.registry.Close)
	n.add("checks", checker.Start, checker.Close)
	n.add("configurations", configs.Start, configs.Close)
	n.add("secrets", func() error { return secrets.start(guard, configs) }, secrets.close)
	n.add("seed", func() error { return n.seed.Start(configs, router, n.persistent.Failed()) }, n.seed.Close)
	faults := newFaultLog(nodes.Self, n.log, metrics)
	n.add("fault log", faults.start, faults.close)
	n.add("grpc", clients.Start, clients.Close)
	metrics.MustRegister(newMonitor(n.registry, engine, checker))
	operator := operator{nodes, &backups{peers.NewBackups(n.persistent, cluster), network, guard, cfg.Node}, n.lifecycle, levels, clients}
	httpGate := access.NewGate(guard, n.registry, httpapi.Backend{Registry: n.registry, Operator: operator, Configs: configs, Listeners: configListeners})
	nacosAPI := httpapi.New(httpapi.Config{Version: version, Port: n.http.Addr().(*net.TCPAddr).Port, Console: cfg.consoleOnMainPort()}, udp, httpGate, n.registry, engine, guard, metrics, n.log)
	n.add("udp", nacosAPI.Start, nacosAPI.Close)
	httpLog := n.log.With("component", "http")
	recent := live.NewActivity(cfg.Node, engine.Delays)
	router.Watch(recent.Changed)
	n.add("activity", recent.Start, recent.Close)
	directory := instances.New(n.registry, router, n.presence, checker, questions)
	ownAPI := adminapi.New(access.NewGate(guard, n.registry, &adminapi.Backend{
		Registry: n.registry, Configs: configs, Accounts: guard, Operator: operator, TLS: tls, Version: version, Log: httpLog,
		Instances: directory, Events: eventLog, Callers: callersOfNodes, Drainer: drain.New(n.registry, directory, waiter), Viewers: viewers, Activity: recent, Listeners: configListeners, Console: consolePlace,
		Metrics:       promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}),
		Audit:         audit.Reader{Store: n.persistent, SwitchDefault: n.registry.SwitchDefault},
		Subscriptions: callers.NewCounts(questions, engine, n.registry.Search),
		Clients:       callers.NewDirectory(questions, callersOfNodes, router, n.presence, clients, nacosAPI),
		Overview:      n.newOverview(nodes, checker, questions, engine, n.fileProblems(tls, auditLog), metrics),
		Refusals:      overview.NewRefusals(questions, guard.Report),
		Explainer: explain.New(explain.Sources{
			Registry: n.registry, Router: router, Instances: directory, Events: eventLog, Callers: callersOfNodes, Waiter: waiter, Checker: checker,
		}, questions),
	}))
	n.serveHTTP(tls, httpLog, nacosAPI.FrontEnd(), ownAPI)
	if err := n.serveDNS(metrics); err != nil {
		return n, err
	}
	if n.lifecycle != nil {
		n.add("lifecycle", n.lifecycle.Start, n.lifecycle.HandOver)
	}
	return n, nil
}

// LeaveTimeout is how much longer than the shutdown timeout the node may take to close after
// Left.
const LeaveTimeout = peers.LeaveTimeout

// Left returns a channel that is closed when an operator told the node to leave the cluster
// permanently: the process should close the node and exit.
func (n *Node) Left() <-chan struct{} {
	if n.lifecycle == nil {
		return nil
	}
	return n.lifecycle.Left()
}

// Failed returns a channel that receives an error when the node cannot continue, such as
// when the leader writes data that this version cannot read, or the seed has a fault: the
// process should close the node and exit.
func (n *Node) Failed() <-chan error { return n.seed.Failed() }

func (n *Node) add(name string, start, stop func() error) {
	n.parts = append(n.parts, part{name, start, stop})
}

// listenTCP listens for clients.
func listenTCP(address string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(context.Background(), "tcp", address)
}

// listen opens a port that is closed with the node.
func (n *Node) listen(listen func(address string) (net.Listener, error), port int, flag string) (net.Listener, error) {
	l, err := listen(net.JoinHostPort(n.cfg.Bind, strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("listen on %s %d: %w; choose another --%s", flag, port, err, flag)
	}
	n.add(flag, nil, func() error { return ignoreClosed(l.Close()) })
	return l, nil
}

// Start starts every part in order. After an error, Close stops those that run.
func (n *Node) Start() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.parts {
		if p.start != nil {
			if err := p.start(); err != nil {
				return fmt.Errorf("start %s: %w", p.name, err)
			}
		}
	}
	n.log.Info("node started", "http", n.http.Addr().String(), "grpc", n.grpc.Addr().String(), "data", n.cfg.DataDir)
	if p := n.cfg.contextPath(); !p.IsDefault() {
		n.log.Info("context path of Nacos's API", "path", p.String(), "also", "/nacos")
	}
	if url := n.ConsoleURL(); url != "" {
		n.log.Info("web console", "url", url)
	}
	if n.dns != nil {
		n.log.Info("DNS without a login", "dns", n.dns.Addr(), "zone", dnsapi.Zone, "namespaces", n.cfg.DNSNamespaces)
	}
	return nil
}

// Close stops every part, the last first, and returns all their errors.
func (n *Node) Close() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil
	}
	n.closed = true
	n.drain.Stop()
	if n.lifecycle != nil && n.cfg.LeaveOnStop {
		n.lifecycle.LeaveOnClose()
	}
	var errs []error
	for _, p := range slices.Backward(n.parts) {
		if err := p.close(); err != nil {
			errs = append(errs, fmt.Errorf("close %s: %w", p.name, err))
		}
	}
	return errors.Join(errs...)
}

// Ready returns nil once the node serves, otherwise the reason why not.
func (n *Node) Ready() error { return n.registry.Ready() }

// HTTPAddr returns the address of HTTP and of UDP acknowledgements.
func (n *Node) HTTPAddr() string { return n.http.Addr().String() }

// GRPCAddr returns the address of gRPC for clients.
func (n *Node) GRPCAddr() string { return n.grpc.Addr().String() }

// ignoreClosed drops the error of closing what a part has closed already.
func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// Parts whose start only reads or opens their files, and can run again at any time.
const (
	auditLogPart    = "audit log"
	certificatePart = "certificate"
)

// Reload reopens the audit log, reads the files of the certificate again, and logs the results. After a failure
// the previous file or certificate stays in use. It may be called at any time, also during Start and Close.
func (n *Node) Reload() {
	reloaded := []string{}
	for _, p := range n.parts {
		if p.name != auditLogPart && p.name != certificatePart {
			continue
		}
		switch err := p.start(); {
		case err == nil:
			reloaded = append(reloaded, p.name)
		case !errors.Is(err, os.ErrClosed): // by the shutdown
			n.log.Error("reload failed; the previous file stays in use", "file", p.name, "err", err)
		}
	}
	n.log.Info("reload done; other settings are read only at the start", "reloaded", reloaded)
}
