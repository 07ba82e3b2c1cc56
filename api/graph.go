package api

// Limits of a [Graph].
const (
	MaxGraphDepth = 3
	MaxNeighbors  = 500 // in each direction
)

// GraphQuery selects the surroundings of a service.
type GraphQuery struct {
	ServiceName
	Depth int `query:"depth"` // 0: 1
}

// Graph shows who calls a service and what it calls. A client that subscribes to a service or polls it
// counts as its caller.
type Graph struct {
	ServiceName
	Instances int        `json:"instances"` // enabled ones
	Healthy   int        `json:"healthy"`
	Disabled  int        `json:"disabled,omitempty"` // drained or disabled instances, which Instances leaves out
	Callers   []Neighbor `json:"callers"`            // by depth, then those with the most clients first
	Callees   []Neighbor `json:"callees"`
	Truncated bool       `json:"truncated,omitempty"` // a list has reached MaxNeighbors
	Missing   []string   `json:"missing,omitempty"`   // nodes that did not answer
}

// Kinds of a [Neighbor]. A caller is named after each service that its connection publishes, else after
// its application, else after its address.
const (
	NeighborService     = "service"
	NeighborApplication = "application"
	NeighborAddress     = "address"
)

// Neighbor is a caller or a callee of the service Of.
type Neighbor struct {
	Kind      string      `json:"kind"`
	Name      string      `json:"name"`
	Namespace string      `json:"namespace,omitempty"` // of a service, like Group, Instances and Healthy
	Group     string      `json:"group,omitempty"`
	Instances int         `json:"instances"`
	Healthy   int         `json:"healthy"`
	Clients   int         `json:"clients"` // that make these calls
	Depth     int         `json:"depth"`   // 1: Of is the service of the graph
	Of        ServiceName `json:"of"`
}
