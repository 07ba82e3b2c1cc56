package grpcapi

import (
	"strings"

	"rollcall/internal/wire"
	"rollcall/server/internal/request/agent"
	"rollcall/server/internal/request/unserved"
)

// refuseUnknown answers a request whose type is not in the table, and tells the operator.
//
// A known request of a missing feature is refused in its own response type. After an ErrorResponse, SDKs repeat the
// request, take the connection for broken, and blame the network in the following calls.
func (c *conn) refuseUnknown(typ string) *wire.Payload {
	api, answer := unservedType(typ)
	c.reportUnserved(api, typ)
	if api == unserved.UnknownRequest {
		return wire.ErrorAnswer(500, 302, "RequestHandler Not Found")
	}
	return wire.NotImplemented(answer, api.Refusal())
}

// unservedType returns the feature that a request type belongs to, and the type of its response.
func unservedType(typ string) (api unserved.API, answer string) {
	own := strings.TrimSuffix(typ, "Request") + "Response"
	switch typ {
	case "LockOperationRequest":
		return unserved.Locks, own
	case "QueryPromptRequest", wire.TypeServerRelease: // the release of a draft
		return unserved.AIRegistry, own
	}
	return unserved.UnknownRequest, ""
}

// reportUnservedModule tells the operator about a connection for a missing feature. Its SDK sends no request, because
// it has learned in the setup that the feature is missing. Its health checks repeat the report while it is connected.
func (c *conn) reportUnservedModule() {
	c.mu.Lock()
	setup := c.setup
	c.mu.Unlock()
	if setup != nil && setup.Labels["module"] == "lock" {
		c.reportUnserved(unserved.Locks, "")
	}
}

func (c *conn) reportUnserved(api unserved.API, request string) {
	c.mu.Lock()
	who := strings.TrimSpace(c.client.Agent + " " + agent.AppName(c.client.App))
	c.mu.Unlock()
	api.Report(c.server.log, unserved.Call{From: c.from, Agent: who, Request: request})
}
