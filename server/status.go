package server

import (
	"io"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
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
		add := func(code api.ProblemCode, err error, effect, fix string) {
			if err != nil {
				text := n.cfg.Node + " " + effect + ": " + err.Error()
				out = append(out, api.Problem{Code: code, Severity: api.SeverityWarning, Node: n.cfg.Node, Text: text, Remedy: fix})
			}
		}
		add(api.ProblemCertificate, tls.Check(), "has a certificate that clients refuse", "renew the files of --tls-cert and --tls-key; no restart is needed")
		if file, ok := auditLog.(*auditFile); ok {
			add(api.ProblemAuditLog, file.check(), "loses entries of its audit log", "free space for the file of --audit-log; the next written entry ends this warning")
		}
		return out
	}
}
