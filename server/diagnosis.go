package server

import (
	"context"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/internal/problem/problemapi"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/links"
	"rollcall/server/internal/monitor/live"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/recipients"
	"rollcall/server/internal/service/instances"
)

// diagnosis are the parts behind `rollcall status`, the timelines of services and the metrics.
type diagnosis struct {
	activity   *live.Activity
	history    *history.Tracker
	recipients *recipients.Matcher
	links      *links.Tracker
	instances  *instances.Directory
	overview   *overview.Reporter
}

func (n *Node) newDiagnosis(u *useCases, f *nacosFrontEnds) *diagnosis {
	nodes := f.operator.Operator
	d := &diagnosis{activity: live.NewActivity(n.cfg.Node, u.push.Delays)}
	d.history = history.New(filepath.Join(n.cfg.DataDir, "service-history"), n.router, u.push, u.fanout, n.log)
	d.recipients = recipients.NewMatcher(recipients.Sources{
		Log: u.recipients, Router: n.router, Connections: f.grpc, Heartbeats: n.presence, Listeners: n.configs.Notices(),
		Versions: n.configs.History, Down: func() []string { return overview.Unreached(nodes.Nodes()) },
	}, d.history, u.fanout)
	d.links = links.New(n.router, f.grpc.Sessions(), d.history.Called, d.history.Flush, u.fanout)
	d.instances = instances.New(n.registry, n.router, n.presence, u.checker, d.links, u.fanout)

	n.watchState(nodes.Self)
	conditions := func() []problemapi.Condition {
		n.log.Table.Refresh()
		reported := links.Conditions(n.log, f.grpc.Sessions())
		return append(problemapi.Conditions(n.log.Table.List()), reported...)
	}
	d.overview = overview.New(overview.Sources{
		Registry: n.registry, Records: n.router, Configs: n.configs, Nodes: nodes, Handshake: n.raftHandshake(u),
		Checker: u.checker, Health: d.instances, History: d.history, Links: d.links, Conditions: conditions, Auth: n.cfg.Auth,
	}, u.fanout, n.log.Logger)

	n.metrics.MustRegister(d.overview.Latest, newMonitor(n.registry, u.push, u.checker))
	n.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "rollcall_services_without_instances",
		Help: "Services that have callers at this node, had instances, and have none in traffic.",
	}, func() float64 { return float64(len(history.Merge(d.history.Reports()))) }))
	return d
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
