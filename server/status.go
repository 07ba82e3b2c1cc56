package server

import (
	"rollcall/server/checks"
	"rollcall/server/internal/fanout"
	"rollcall/server/internal/overview"
)

// newOverview wires the report of `rollcall status`.
func (n *Node) newOverview(nodes overview.Nodes, checker *checks.Checker, questions *fanout.Nodes) *overview.Reporter {
	return overview.New(n.registry, n.configs, nodes, checker, n.dnsTroubles, questions)
}
