package server

import (
	"errors"
	"strings"

	"rollcall/server/internal/monitor/process"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/internal/problem"
)

// watchState reports the conditions that follow from the state of the node.
func (n *Node) watchState(state func() api.NodeState) {
	n.log.Table.Watch(process.OpenFilesProbe(n.log))
	n.log.Table.Watch(func() {
		s := state()
		problem.NoLeader.Set(n.log, problem.Self(), errorOf(s.NoLeader))
		problem.LogUnusable.Set(n.log, problem.Self(), errorOf(s.ReadOnly))
		problem.Undecryptable.Set(n.log, problem.Self(), errorOf(s.Undecryptable))
		problem.SecretFaulty.Set(n.log, problem.Self(), errorOf(strings.Join(s.Warnings, "; ")))
	})
	n.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "rollcall_undecryptable", Help: "1 if this node has stored data that it cannot decrypt; /readyz says which.",
	}, func() float64 {
		if state().Undecryptable != "" {
			return 1
		}
		return 0
	}))
}

func errorOf(reason string) error {
	if reason == "" {
		return nil
	}
	return errors.New(reason)
}
