package nacos

import (
	"cmp"
	"net/http"

	"rollcall/internal/wire"
	"rollcall/server/internal/ai"
)

var aiReasons = map[ai.Reason]struct{ status, code int }{ //nolint:gochecknoglobals // a constant table
	ai.NoServer:        {http.StatusNotFound, wire.CodeServerUnknown},
	ai.NoServerVersion: {http.StatusNotFound, wire.CodeServerVersionUnknown},
	ai.NoService:       {http.StatusNotFound, wire.CodeServerServiceUnknown},
	ai.NoAgent:         {http.StatusNotFound, wire.CodeAgentUnknown},
	ai.NoAgentVersion:  {http.StatusNotFound, wire.CodeAgentVersionUnknown},
	ai.VersionExists:   {http.StatusConflict, wire.CodeServerVersionExists},
	ai.Conflict:        {http.StatusConflict, wire.CodeConflict},
}

// ServerWrite decodes the four specifications with which a client describes a version of an MCP server.
func ServerWrite(server, tools, resources, endpoint []byte) (w ai.ServerWrite, err error) {
	parse := func(field string, text []byte) ai.Object {
		o, fault := ai.ParseObject(field, text)
		err = cmp.Or(err, fault)
		return o
	}
	w.Description = parse("serverSpecification", server)
	w.Tools = parse("toolSpecification", tools)
	w.Resources = parse("resourceSpecification", resources)
	w.Endpoint = parse("endpointSpecification", endpoint)
	return w, err
}
