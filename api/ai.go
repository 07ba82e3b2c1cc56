package api

// AIQuery selects MCP servers or agents.
type AIQuery struct {
	Namespace string `query:"namespace"` // empty: the default one
	Search    string `query:"q"`         // a part of the name, in either case, with * for any text
	Page
}

// AIEntry is an MCP server or an agent in a list. Its texts are those of its author.
type AIEntry struct {
	Name        string `json:"name"`
	Latest      string `json:"latest"`   // a version
	Versions    int    `json:"versions"` // their number
	Protocol    string `json:"protocol,omitempty"`
	Description string `json:"description,omitempty"` // its beginning
	// Secret is set if the description is in a secret configuration. Protocol and Description are then absent.
	Secret bool `json:"secret,omitempty"`
}

// AIVersionQuery names a version of an MCP server or an agent.
type AIVersionQuery struct {
	Namespace string `query:"namespace"` // empty: the default one
	Name      string `query:"name,required"`
	Version   string `query:"version"` // empty: the latest one
	// ShowContent reveals what secret configurations have.
	ShowContent bool `query:"showContent"`
	// ShowSecrets leaves credentials unmasked. It does not reveal a secret configuration.
	ShowSecrets bool `query:"showSecrets"`
}

// AIVersion is a version of an MCP server or an agent. Its texts are those of its author.
type AIVersion struct {
	Name     string       `json:"name"`
	Version  string       `json:"version"`
	Latest   string       `json:"latest"`
	Versions []AIRelease  `json:"versions"` // the newest first
	Configs  []ConfigName `json:"configs"`  // the index, and the parts of this version
	// Concealed is set if one of Configs is secret, and the query lacks showContent. The other fields are then absent.
	Concealed bool `json:"concealed,omitempty"`

	Protocol    string        `json:"protocol,omitempty"`
	Description string        `json:"description,omitempty"`
	Tools       []AITool      `json:"tools,omitempty"`    // of an agent: its skills
	Services    []ServiceName `json:"services,omitempty"` // those that have its endpoints
	Endpoints   []AIEndpoint  `json:"endpoints,omitempty"`
	// EndpointsHidden is set if the caller may not read one of Services. Endpoints and Client are then absent.
	EndpointsHidden bool `json:"endpointsHidden,omitempty"`
	// Client is the configuration for a client of MCP, as a JSON text with the member mcpServers. It is absent for an
	// agent, and for a server with neither an endpoint that speaks MCP nor a command.
	Client string `json:"client,omitempty"`
	// Masked is set if ****** stands for a credential in Endpoints or Client.
	Masked bool `json:"masked,omitempty"`
}

// AIRelease is an entry in the list of versions.
type AIRelease struct {
	Version  string `json:"version"`
	Released string `json:"released,omitempty"` // as the index has it, normally in the format of RFC 3339
}

// AITool is a tool of an MCP server, or a skill of an agent.
type AITool struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	Disabled    bool   `json:"disabled,omitempty"`
}

// AIEndpoint is an address of an MCP server or an agent.
type AIEndpoint struct {
	URL    string `json:"url"`
	Source string `json:"source"` // EndpointInstance, EndpointFront or EndpointCard
}

// Sources of an [AIEndpoint].
const (
	EndpointInstance = "instance" // it is in traffic
	EndpointFront    = "front"    // clients call it in place of the instances, as with a gateway
	EndpointCard     = "card"     // the card of an agent has it, and nothing checks it
)
