package server

import (
	"rollcall/server/grpcapi"
	"rollcall/server/httpapi"
	"rollcall/server/peers"
)

// operator joins the parts of a node that serve the operator calls of the HTTP front end.
type operator struct {
	*peers.Operator
	*backups
	*peers.Lifecycle
	*logLevels
	*grpcapi.Server
}

var _ httpapi.Operator = operator{}
