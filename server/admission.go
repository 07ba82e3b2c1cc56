package server

import (
	"math"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"rollcall/internal/problem"
	"rollcall/server/internal/request/admission"
)

// nodeMemory returns the bytes that this process may use: its memory limit, or the memory of the machine.
func nodeMemory() int64 {
	limit := debug.SetMemoryLimit(-1) // only reads
	if machine, err := memlimit.FromSystem(); err == nil {
		return min(limit, int64(min(machine, math.MaxInt64)))
	}
	return limit
}

// newAdmission makes the budget for the memory of requests, and the queue in which clients wait for the CPUs. It
// reports when they wait there for long.
func (n *Node) newAdmission() (err error) {
	n.budget = admission.NewBudget(nodeMemory())
	if n.admission, err = admission.New(); err != nil {
		return err
	}
	n.add("admission", nil, n.admission.Close)
	n.log.Table.Watch(func() {
		if n.admission.Overloaded() {
			problem.ClientsWait.Raise(n.log, problem.Self(), "client", n.admission.MainSource())
		} else {
			problem.ClientsWait.Set(n.log, problem.Self(), nil)
		}
	})
	return nil
}
