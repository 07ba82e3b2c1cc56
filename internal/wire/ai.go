package wire

import (
	"cmp"
	"encoding/json"

	"rollcall/naming"
)

// ModuleAI is the label module of a connection for the AI registry.
const ModuleAI = "ai"

// Types of the messages about MCP servers and agents.
const (
	TypeServerRelease        = "ReleaseMcpServerRequest"
	TypeServerReleaseAnswer  = "ReleaseMcpServerResponse"
	TypeServerQuery          = "QueryMcpServerRequest"
	TypeServerQueryAnswer    = "QueryMcpServerResponse"
	TypeServerEndpoint       = "McpServerEndpointRequest"
	TypeServerEndpointAnswer = "McpServerEndpointResponse"
	TypeCardRelease          = "ReleaseAgentCardRequest"
	TypeCardReleaseAnswer    = "ReleaseAgentCardResponse"
	TypeCardQuery            = "QueryAgentCardRequest"
	TypeCardQueryAnswer      = "QueryAgentCardResponse"
	TypeAgentEndpoint        = "AgentEndpointRequest"
	TypeAgentEndpoints       = "BatchAgentEndpointRequest"
	TypeAgentEndpointAnswer  = "AgentEndpointResponse"
)

// Operations on endpoints.
const (
	RegisterEndpoint   = "registerEndpoint"
	RegisterEndpoints  = "batchRegisterEndpoint"
	DeregisterEndpoint = "deregisterEndpoint"
)

// AIRequest has the fields of all requests about MCP servers and agents. Each type uses some of them.
type AIRequest struct {
	NamespaceID Str `json:"namespaceId"`
	ServerName  Str `json:"mcpName"`
	AgentName   Str `json:"agentName"`
	Version     Str `json:"version"`
	Type        Str `json:"type"` // the operation on an endpoint

	Server      json.RawMessage `json:"serverSpecification"`
	Tools       json.RawMessage `json:"toolSpecification"`
	Resources   json.RawMessage `json:"resourceSpecification"`
	Placement   json.RawMessage `json:"endpointSpecification"`
	CreateDraft Bool            `json:"createDraft"`
	Address     Str             `json:"address"`
	Port        Int             `json:"port"`

	Card             json.RawMessage `json:"agentCard"`
	RegistrationType Str             `json:"registrationType"`
	SetAsLatest      Bool            `json:"setAsLatest"`
	Endpoint         *AgentEndpoint  `json:"endpoint"`
	Endpoints        []AgentEndpoint `json:"endpoints"`
}

// Namespace returns the namespace of the request. A missing or empty one means public.
func (q *AIRequest) Namespace() string { return cmp.Or(string(q.NamespaceID), naming.DefaultNamespace) }

// AgentEndpoint is an address of an agent.
type AgentEndpoint struct {
	Version         Str  `json:"version"`
	Address         Str  `json:"address"`
	Port            Int  `json:"port"`
	Protocol        Str  `json:"protocol"`
	Path            Str  `json:"path"`
	Query           Str  `json:"query"`
	TLS             Bool `json:"supportTls"`
	Transport       Str  `json:"transport"`
	ProtocolVersion Str  `json:"protocolVersion"`
	Tenant          Str  `json:"tenant"`
}

// Done returns a success of a given type with one more field, whose value is encoded.
func Done(typ, field string, value []byte) *Payload {
	return answer(typ, []byte(`{"resultCode":200,"errorCode":0,"`+field+`":`), value, []byte(`,"success":true}`))
}
