package server

import (
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/push"
	"rollcall/server/checks"
	"rollcall/server/internal/fanout"
	"rollcall/server/internal/outage"
	"rollcall/server/internal/overview"
)

// newOverview wires the report of `rollcall status`.
func (n *Node) newOverview(nodes overview.Nodes, checker *checks.Checker, questions *fanout.Nodes, engine *push.Engine,
	metrics prometheus.Registerer,
) *overview.Reporter {
	outages := outage.New(filepath.Join(n.cfg.DataDir, "called-services"), n.router, engine, questions, n.log, metrics)
	n.add("outages", outages.Start, outages.Close)
	return overview.New(n.registry, n.configs, nodes, checker, n.dnsTroubles, outages, n.cfg.Auth, questions)
}
