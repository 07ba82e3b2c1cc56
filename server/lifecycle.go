package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/server/internal/cluster/peers"
	"rollcall/server/internal/frontend/dnsapi"
	"rollcall/server/internal/frontend/grpcapi"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/monitor/history"
)

// part is something that is started and closed.
type part struct {
	name         string
	start, close func() error
}

// run adds a part that works until its context ends. Its close waits for that.
func (n *Node) run(name string, work func(context.Context)) {
	n.runFallible(name, func(ctx context.Context) error {
		work(ctx)
		return nil
	})
}

// runFallible is [Node.run] for a part whose end can fail.
func (n *Node) runFallible(name string, work func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	var running errgroup.Group
	start := func() error {
		running.Go(func() error { return work(ctx) })
		return nil
	}
	n.add(name, start, func() error {
		cancel()
		return running.Wait()
	})
}

// serve adds a part that owns a port. The port is also closed if the node never starts.
func (n *Node) serve(name string, work func(context.Context) error, closePort func() error) {
	n.add(name+" port", nil, closePort)
	n.runFallible(name, work)
}

// prepare adds a step that the later parts wait for at the start.
func (n *Node) prepare(name string, step func()) {
	n.add(name, func() error {
		step()
		return nil
	}, nil)
}

// add adds a step of the start that can fail, such as opening a store, and its reverse. Either may be nil.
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
	if !n.closedAt.IsZero() {
		return nil
	}
	n.closedAt = time.Now()
	n.drain.Stop()
	if n.lifecycle != nil && n.cfg.LeaveOnStop {
		n.lifecycle.LeaveOnClose()
	}
	var errs []error
	for _, p := range slices.Backward(n.parts) {
		if p.close == nil {
			continue
		}
		if err := p.close(); err != nil {
			errs = append(errs, fmt.Errorf("close %s: %w", p.name, err))
		}
	}
	return errors.Join(errs...)
}

// handOver moves the clients of a node that shuts down.
func (n *Node) handOver(clients *grpcapi.Server) error {
	return errors.Join(ignoreClosed(clients.ClosePort()), n.lifecycle.HandOver())
}

// addWebServers adds one part for both HTTP ports, so that they wait for running requests at the same time.
// consolePort may be nil.
func (n *Node) addWebServers(mainPort, consolePort *web.Server) {
	servers := []*web.Server{mainPort}
	if consolePort != nil {
		servers = append(servers, consolePort)
	}
	n.runFallible("http", func(ctx context.Context) error {
		var running errgroup.Group
		for _, s := range servers {
			running.Go(func() error { return s.Run(ctx, func() time.Time { return n.closedAt }) })
		}
		return running.Wait()
	})
}

// closeHistory saves the history of services. That can be slow, and the stores need the last third of the timeout.
func (n *Node) closeHistory(h *history.Tracker) error {
	ctx, cancel := context.WithDeadlineCause(context.Background(), n.closedAt.Add(n.cfg.ShutdownTimeout/3*2),
		fmt.Errorf("--shutdown-timeout %v leaves too little time; raise it", n.cfg.ShutdownTimeout))
	defer cancel()
	h.Close(ctx)
	return nil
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
