//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// MCP servers and agents.
var (
	ListMCPServers = Endpoint[api.AIQuery, None, api.List[api.AIEntry]]{Method: "GET", Path: "ai/servers"}
	GetMCPServer   = Endpoint[api.AIVersionQuery, None, api.AIVersion]{Method: "GET", Path: "ai/server"}
	ListA2AAgents  = Endpoint[api.AIQuery, None, api.List[api.AIEntry]]{Method: "GET", Path: "ai/agents"}
	GetA2AAgent    = Endpoint[api.AIVersionQuery, None, api.AIVersion]{Method: "GET", Path: "ai/agent"}
)
