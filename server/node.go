package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/raftstore"
	"rollcall/server/access"
	"rollcall/server/appconfig"
	"rollcall/server/internal/admission"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/dnsapi"
	"rollcall/server/peers"
	"rollcall/server/presence"
	"rollcall/server/registry"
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
	persistent  *raftstore.Store
	router      *consistency.Router
	guard       *access.Guard
	certificate certificate
	presence    *presence.Tracker
	drain       presence.DrainState
	registry    *registry.Registry
	configs     *appconfig.Store
	seed        *transfer.Seed
	dns         *dnsapi.Server   // nil: DNS is off
	lifecycle   *peers.Lifecycle // nil on a standalone node

	mu     sync.Mutex
	closed bool
}

// part is something that is started and closed.
type part struct {
	name         string
	start, close func() error
}

// New opens every listener and the data directory of a node. Nothing runs yet; Close must be
// called also if Start never is. version is shown to operators.
func New(cfg Config, version string, log *slog.Logger) (*Node, error) {
	return NewWithReporter(cfg, version, problem.NewReporter(log))
}

// NewWithReporter is [New] for the command line, which adds its own conditions to those of the node.
func NewWithReporter(cfg Config, version string, log *problem.Reporter) (n *Node, err error) {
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
	levels := new(logLevels)
	log = log.Table.Reporter(levels.handler(log.Handler())).With("node", cfg.Node)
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
// need it. Where two parts need each other, the first gets the second at its start.
func (n *Node) build(levels *logLevels) error {
	if err := convertFolder(n.cfg, n.log.Logger); err != nil {
		return err
	}
	if err := n.openPorts(); err != nil {
		return err
	}
	if err := n.newAdmission(); err != nil {
		return err
	}
	s, err := n.openStores()
	if err != nil {
		return err
	}
	u, err := n.newUseCases(s)
	if err != nil {
		return err
	}
	clients := n.newGRPC(u)
	transit := n.newTransit(s, clients, u.timers)
	op := n.newOperator(u, clients, levels)
	n.addUseCases(u, clients)

	n.watchFailures(n.persistent.Failed(), n.seed.Failed())
	n.run("files", n.watchFiles)
	n.watchState(op.Self)
	n.run("gRPC ports", func(ctx context.Context) { watchGRPCPorts(ctx, n.log, op.Nodes) })
	n.scheduleBackups(op.backups)
	n.metrics.MustRegister(newMonitor(n.registry, u.push, u.checker))

	if err := n.addFrontEnds(u, clients, op, transit); err != nil {
		return err
	}
	if n.lifecycle != nil {
		n.add("lifecycle", n.lifecycle.Start, n.handOver)
	}
	return nil
}

// handOver moves the clients of a node that shuts down. It accepts no new ones: a client that came back, for example
// through a load balancer, would have to move again before it has recovered.
func (n *Node) handOver() error {
	return errors.Join(ignoreClosed(n.grpc.Close()), n.lifecycle.HandOver())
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
func (n *Node) Failed() <-chan error { return n.failedCh }

// watchFailures passes the first fatal error of a part on to [Node.Failed].
func (n *Node) watchFailures(raft, seed <-chan error) {
	n.failedCh = make(chan error, 1)
	n.run("failures", func(ctx context.Context) {
		select {
		case err := <-raft:
			n.failedCh <- err
		case err := <-seed:
			n.failedCh <- err
		case <-ctx.Done():
		}
	})
}

// run adds a part that works until its context ends. Its close waits for that.
func (n *Node) run(name string, work func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	start := func() error {
		wg.Go(func() { work(ctx) })
		return nil
	}
	n.add(name, start, func() error {
		cancel()
		wg.Wait()
		return nil
	})
}

// add adds a part whose start or close can fail. start may be nil.
func (n *Node) add(name string, start, stop func() error) {
	n.parts = append(n.parts, part{name, start, stop})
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
		n.log.Info("context path of the Nacos API", "path", p.String(), "also", "/nacos")
	}
	if url := n.ConsoleURL(); url != "" {
		n.log.Info("web console", "url", url)
	}
	if n.dns != nil {
		n.log.Info("DNS without credentials", "dns", n.dns.Addr(), "zone", dnsapi.Zone, "namespaces", n.cfg.DNSNamespaces)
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
