package api

// SearchQuery is the query of GET /rollcall/v1/search.
type SearchQuery struct {
	// Text finds, in any letter case: a part of the name of a service, a configuration, a client or a node; the beginning of
	// an address, if it has a dot or a colon; and the whole ip or ip:port of a removed instance. It also finds key=value in
	// the metadata of services and instances, and data ids by a pattern with stars.
	Text      string `query:"q,required"`
	Namespace string `query:"namespace"` // its hits come first, after exact matches; empty: the default one
}

// SearchResult has the best few hits of each kind, in all namespaces that the caller may read.
type SearchResult struct {
	Hits []SearchHit `json:"hits"` // the best first
	// The numbers of all matches in the namespace of the query, without removed ones.
	Services       int      `json:"services"`
	Configurations int      `json:"configurations"`
	Missing        []string `json:"missing,omitempty"` // nodes that did not answer
	Partial        bool     `json:"partial,omitempty"` // as in [List]
}

// The kinds of a [SearchHit].
const (
	HitService       = "service"
	HitConfiguration = "configuration"
	HitHost          = "host"
	HitInstance      = "instance"
	HitClient        = "client"
	HitNode          = "node"
)

// SearchHit is one result of a search. Hosts, clients and nodes have no namespace.
type SearchHit struct {
	Kind string `json:"kind"`
	// Name is the name of a service or a node, a data id, the ip of a host or a client, or the ip:port of an instance.
	Name      string `json:"name"`
	Namespace string `json:"namespace,omitempty"`
	Group     string `json:"group,omitempty"`
	Service   string `json:"service,omitempty"` // of an instance
	Client    string `json:"client,omitempty"`  // the id of a client; empty if the application has several at this ip
	App       string `json:"app,omitempty"`     // of a client
	Removed   bool   `json:"removed,omitempty"` // of a configuration or an instance
}
