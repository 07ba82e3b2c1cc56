package server

import (
	"context"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/internal/problem/problemapi"
	"rollcall/server/internal/instances"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/recipients"
)

// newHistory wires the history of services, and the parts that follow it.
func (n *Node) newHistory(u *useCases, nodes overview.Nodes, clients callers.FrontEnd,
) (*history.Tracker, *recipients.Matcher, *links.Tracker) {
	past := history.New(filepath.Join(n.cfg.DataDir, "service-history"), n.router, u.push, u.fanout, n.log)
	u.events.Follow(past.Published)
	matcher := recipients.NewMatcher(recipients.Sources{
		Log: u.recipients, Router: n.router, Connections: clients, Heartbeats: n.presence, Listeners: n.configs.Notices(),
		Versions: n.configs.History, Down: func() []string { return overview.Unreached(nodes.Nodes()) },
	}, past, u.fanout)
	linked := links.New(n.router, clients.Sessions(), past.Called, past.Flush, u.fanout)
	n.add("history", func() error { return past.Start(matcher, linked) }, past.Close)
	n.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "rollcall_services_without_instances",
		Help: "Services that have callers at this node, had instances, and have none in traffic.",
	}, func() float64 { return float64(len(history.Merge(past.Reports()))) }))
	return past, matcher, linked
}

// newOverview wires the report of `rollcall status`. It also returns the directory of instances, which shares its sources.
func (n *Node) newOverview(u *useCases, nodes overview.Nodes, clients callers.FrontEnd, past *history.Tracker,
	linked *links.Tracker,
) (*overview.Reporter, *instances.Directory) {
	own := func() []problemapi.Condition {
		n.log.Table.Refresh()
		reported := links.Conditions(n.log, clients.Sessions())
		return append(problemapi.Conditions(n.log.Table.List()), reported...)
	}
	directory := instances.New(n.registry, n.router, n.presence, u.checker, linked, u.fanout)
	reporter := overview.New(overview.Sources{
		Registry: n.registry, Records: n.router, Configs: n.configs, Nodes: nodes, Handshake: n.raftHandshake(u),
		Checker: u.checker, Health: directory, History: past, Links: linked, Conditions: own, Auth: n.cfg.Auth,
	}, u.fanout, n.log.Logger)
	n.run("problems", reporter.Latest.Run)
	n.metrics.MustRegister(reporter.Latest)
	return reporter, directory
}

// raftHandshake returns a test that connects to a peer as Raft does, but sends no request. Peers of all releases accept
// that without a log entry.
func (n *Node) raftHandshake(u *useCases) overview.Handshake {
	return func(ctx context.Context, peer api.NodeState) error {
		id := "" // any node of the cluster, while Raft has not noticed the peer's start
		for _, server := range n.persistent.State().Servers {
			if server.Alive && server.Name == peer.Name {
				id = server.ID
			}
		}
		conn, err := u.network.Dial(ctx, peer.RaftAddress, id)
		if err == nil {
			_ = conn.Close()
		}
		return err
	}
}
