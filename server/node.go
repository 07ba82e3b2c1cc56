package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"rollcall/server/internal/monitor/process"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/distro"
	"rollcall/internal/problem"
	"rollcall/raftstore"
	"rollcall/server/internal/access"
	"rollcall/server/internal/ai"
	"rollcall/server/internal/cluster/peers"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/dnsapi"
	"rollcall/server/internal/request/admission"
	"rollcall/server/internal/service/presence"
	"rollcall/server/internal/service/registry"
)

// Node is one node of the registry. Use [New].
type Node struct {
	cfg      Config
	version  string
	log      *problem.Reporter
	metrics  *prometheus.Registry
	parts    []part // in the order of their start
	files    []reloadable
	failedCh chan error // of capacity 1

	http, grpc net.Listener
	udp        net.PacketConn
	console    net.Listener // may be http; nil: the console is off

	admission   *admission.Queue
	budget      *admission.Budget
	persistent  *raftstore.Store
	router      *consistency.Router
	guard       *access.Guard
	certificate certificate
	presence    *presence.Tracker
	drain       presence.DrainState
	registry    *registry.Registry
	configs     *appconfig.Store
	ai          *ai.Catalog
	seed        *transfer.Seed
	dns         *dnsapi.Server   // nil: DNS is off
	lifecycle   *peers.Lifecycle // nil on a standalone node

	mu       sync.Mutex
	closedAt time.Time // when Close began
}

// New opens every listener and the data directory of a node. Nothing runs yet; Close must be
// called also if Start never is. version is shown to operators.
func New(cfg Config, version string, log *problem.Reporter) (n *Node, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	cfg = cfg.withDerived()
	if cfg.Node == "" {
		cfg.Node, err = os.Hostname()
		if err != nil {
			return nil, fmt.Errorf("node is empty and the host has no name: %w", err)
		}
	}
	levels := new(process.LogLevels)
	log = log.Table.Reporter(levels.Handler(log.Handler())).With("node", cfg.Node)
	n = &Node{cfg: cfg, version: version, metrics: newMetrics(), log: log}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
			n = nil
		}
	}()
	return n, n.build(levels)
}

// build makes the parts, and adds them in the order of their start. Each is a constructor argument of the parts that
// need it. Where two parts need each other, the first gets the second in a call of Connect or Run.
//
// Ports, files and stores are added as they are opened, so that a failure of a later step closes them.
func (n *Node) build(levels *process.LogLevels) error {
	if err := convertFolder(n.cfg, n.log.Logger); err != nil {
		return err
	}
	if err := n.openPorts(); err != nil {
		return err
	}
	if err := n.newAdmission(); err != nil {
		return err
	}
	s, err := n.openStores() // adds raftstore, members, peers and distro
	if err != nil {
		return err
	}
	u, err := n.newUseCases(s)
	if err != nil {
		return err
	}
	f := n.newNacosFrontEnds(u, levels)
	n.presence.Connect(f.grpc.Ask)
	d := n.newDiagnosis(u, f)
	n.connect(u, d)
	n.addUseCases(u, f)
	n.addUpkeep(u, f.operator)
	return n.addFrontEnds(u, f, d)
}

// connect subscribes each part to the changes that it follows.
func (n *Node) connect(u *useCases, d *diagnosis) {
	// A watcher runs in the path of every write, under the lock of the store, so these only count or append to a
	// bounded queue. New diagnosis follows the history instead.
	//
	// The constructors of presence and the registry connect the other watchers, which keep the state that requests need:
	// the timers of heartbeats, the expiry of overrides, the namespaces, the count of persistent publishers, and the
	// end of refused registrations.
	n.router.Watch(u.events.Watch)
	u.events.WatchConfigs(n.configs)
	n.router.Watch(d.history.Watch)
	n.router.Watch(d.activity.Changed)
	u.persistent.Watch(u.vault.Changed)
	d.history.Follow(d.recipients, d.links)

	// A listener gets the key of what has changed, and reads it again.
	u.persistent.Listen(u.checker.Changed)
	u.ephemeral.Listen(u.checker.EphemeralChanged)
	u.ephemeral.ListenStarting(u.checker.Starts)
	u.persistent.Listen(n.configs.Changed)
	u.persistent.Listen(n.ai.Changed)
	n.guard.ListenKeys(n.configs.Reload)
	n.guard.ListenKeys(n.ai.Reload)
	n.guard.ListenKeys(u.checker.Moved)
	n.guard.ListenKeys(u.vault.Wake)
	n.registry.Listen(u.viewers.Changed)

	u.push.Connect(n.registry)
	u.push.Pace(n.admission.Pushes)
	u.push.ListenFailures(u.events.PushFailed)
	u.checker.Listen(u.events.CheckNoticed)
	u.events.Follow(u.viewers.Recorded)
	u.events.Follow(d.history.Published)
	n.configs.Notices().ListenSent(u.recipients.Sent)
	if u.members != nil {
		u.members.Listen(func(distro.Event) { u.checker.Moved() })
		u.members.Listen(func(e distro.Event) { recordMember(u.events, e) })
	}
}

// addUseCases adds the parts that requests depend on.
func (n *Node) addUseCases(u *useCases, f *nacosFrontEnds) {
	n.run("audit", u.notes.Run)
	n.run("providers", u.providers.Run)
	n.run("access", n.guard.Run)
	n.run("events", u.events.Run)
	n.addRestartNotice(u.stores, f.transit)
	if n.cfg.clustered() {
		servePeers := func(ctx context.Context) error { return u.service.Run(ctx, f.operator.forPeers) }
		n.serve("peer service", servePeers, u.service.Close)
		n.add("permanent removal", nil, n.lifecycle.End) // closes after the front ends; see peers.Lifecycle.End
	}
	n.run("push", u.push.Run)
	n.run("timers", u.timers.Run)
	n.prepare("lists", func() { n.registry.Connect(grpcClients{f.grpc}) })
	n.run("registry", n.registry.Run)
	n.run("checks", u.checker.Run)
	n.run("credentials", u.vault.Run)
	if n.cfg.clustered() && n.cfg.CheckEphemeral { // a standalone node has no peer to lose
		n.run("ephemeral probes", func(ctx context.Context) { n.probeEphemeral(ctx, u.stores) })
	}
	n.run("configurations", n.configs.Run)
	n.run("secrets", func(ctx context.Context) { u.secrets.Watch(ctx, n.guard, n.configs) })
	n.run("seed", func(ctx context.Context) { n.seed.Run(ctx, n.configs, n.router) })
}

// addUpkeep adds the parts that look after the node itself.
func (n *Node) addUpkeep(u *useCases, op operator) {
	n.watchFailures(n.persistent.Failed(), n.seed.Failed())
	n.run("files", n.watchFiles)
	n.log.Table.Watch(n.configs.ReportLost)
	n.run("conditions", n.log.Table.Run)
	n.run("gRPC ports", func(ctx context.Context) { peers.WatchGRPCPorts(ctx, n.log, op.Nodes) })
	if n.cfg.ReplicasFile != "" {
		n.run("scale-down", func(ctx context.Context) { n.removeSurplus(ctx, op) })
	}
	n.run("backups", op.Schedule(n.cfg.backups(), u.fanout, n.metrics, n.log).Run)
}

// addFrontEnds adds the protocols, and the parts that only our own API calls.
func (n *Node) addFrontEnds(u *useCases, f *nacosFrontEnds, d *diagnosis) error {
	n.serve("grpc", f.grpc.Run, f.grpc.Close)
	n.serve("udp", f.http.Run, f.http.Close)

	backend := n.newBackend(u, f, d)
	webhooks, err := n.newWebhooks(u, backend.Audit, d.overview.Latest)
	if err != nil {
		return err
	}
	backend.Webhooks = webhooks
	n.run("activity", d.activity.Run)
	n.run("proposals", backend.Proposals.Run)
	n.add("history file", nil, func() error { return n.closeHistory(d.history) })
	n.run("history", d.history.Run)
	n.run("rollouts", backend.Rollouts.Run)
	n.run("problems", d.overview.Latest.Run)
	n.run("webhooks", webhooks.Run)

	n.addWebServers(n.newWebServers(u, f.http.FrontEnd(), backend))
	if n.cfg.DNS != "" {
		n.dns, err = n.newDNS()
		if err != nil {
			return err
		}
		n.registry.Listen(n.dns.Changed)
		n.serve("dns", n.dns.Run, n.dns.Close)
	}
	n.add("recipients", nil, d.recipients.Close) // closes before HTTP, whose timeout includes the time until then
	if n.cfg.clustered() {
		n.add("handover", nil, func() error { return n.handOver(f.grpc) })
		n.run("balancer", n.lifecycle.Run)
	}
	return nil
}

// Ready returns nil once the node serves, otherwise the reason why not.
func (n *Node) Ready() error { return n.registry.Ready() }

// HTTPAddr returns the address of HTTP and of UDP acknowledgements.
func (n *Node) HTTPAddr() string { return n.http.Addr().String() }

// GRPCAddr returns the address of gRPC for clients.
func (n *Node) GRPCAddr() string { return n.grpc.Addr().String() }
