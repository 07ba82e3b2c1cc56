package server

import (
	"rollcall/server/grpcapi"
	"rollcall/server/peers"
)

// operator joins the parts of a node that serve the operator calls of the HTTP front ends.
type operator struct {
	*peers.Operator
	*backups
	*peers.Lifecycle
	*logLevels
	*grpcapi.Server
}

// Machine returns the load average and the used share of memory.
func (operator) Machine() (load, memory float64) { return peers.Machine() }
