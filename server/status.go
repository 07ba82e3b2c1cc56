package server

import (
	"io"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/internal/message"
	"rollcall/push"
	"rollcall/server/access"
	"rollcall/server/checks"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/inspect/outage"
	"rollcall/server/internal/inspect/overview"
)

// newOverview wires the report of `rollcall status`.
func (n *Node) newOverview(nodes overview.Nodes, checker *checks.Checker, questions *fanout.Nodes, engine *push.Engine,
	files func() []api.Problem, metrics prometheus.Registerer,
) *overview.Reporter {
	outages := outage.New(filepath.Join(n.cfg.DataDir, "called-services"), n.router, engine, questions, n.log, metrics)
	n.add("outages", outages.Start, outages.Close)
	return overview.New(n.registry, n.configs, nodes, checker, n.dnsTroubles, files, outages, n.cfg.Auth, questions)
}

// fileProblems returns a function that lists the faults of this node's certificate and audit log.
func (n *Node) fileProblems(tls *access.TLS, auditLog io.Writer) func() []api.Problem {
	return func() (out []api.Problem) {
		add := func(code api.ProblemCode, text, fix *api.Message) {
			p := message.Problem(code, api.SeverityWarning, text, fix)
			p.Node = n.cfg.Node
			out = append(out, p)
		}
		if err := tls.Check(); err != nil {
			add(api.ProblemCertificate, message.New("node.certificate", "node", n.cfg.Node, "detail", err), message.New("fix.renew-certificate"))
		}
		if file, ok := auditLog.(*auditFile); ok {
			if err := file.check(); err != nil {
				add(api.ProblemAuditLog, message.New("node.audit-log", "node", n.cfg.Node, "detail", err), message.New("fix.free-audit-log"))
			}
		}
		return out
	}
}
