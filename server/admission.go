package server

import (
	"rollcall/internal/problem"
	"rollcall/server/internal/request/admission"
)

// newAdmission makes the queue in which clients wait for the CPUs, and reports when they wait for long.
func (n *Node) newAdmission() (err error) {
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
