package api

import "time"

// Transports of clients.
const (
	TransportGRPC = "grpc"
	TransportUDP  = "udp"  // queries over HTTP, pushes over UDP
	TransportHTTP = "http" // no pushes
)

// Caller identifies a client in lists.
type Caller struct {
	Client    string `json:"client"` // id; empty for a client that only queries over HTTP
	IP        string `json:"ip"`
	App       string `json:"app,omitempty"`
	Agent     string `json:"agent"` // SDK and version, as the client reports them
	Node      string `json:"node"`
	Transport string `json:"transport"`
}

// Subscriber is the subscription of a client to a service.
type Subscriber struct {
	Caller
	ServiceName
	Clusters string    `json:"clusters,omitempty"` // of its filter; empty: all
	Since    time.Time `json:"since"`              // when the client connected
	Current  bool      `json:"current"`            // it has acknowledged the newest list of its node
	BehindMs int64     `json:"behindMs"`           // age of the oldest change that it has not acknowledged
	LastAck  time.Time `json:"lastAck,omitzero"`   // of the client, for any service
	Refusals int       `json:"refusals"`           // pushes that the client refused, for any service
	// Disconnected is set in [Holders] if the client has left before it acknowledged, and is not back. It stays pending
	// for another LostMs.
	Disconnected bool  `json:"disconnected,omitempty"`
	LostMs       int64 `json:"lostMs,omitempty"`
	// Denied is set if the client may no longer read the service, so that its node withholds the newest list.
	Denied bool `json:"denied,omitempty"`
	// Failing is set if the client is a renderer whose last attempt to write its file or reload its program has failed.
	Failing bool `json:"failing,omitempty"`
}

// Poller is a client that queries a service and has no subscription to it.
type Poller struct {
	Caller
	ServiceName
	LastPoll time.Time `json:"lastPoll"`
	NextPoll time.Time `json:"nextPoll"` // when its cached list expires
}

// MaxHolders is the number of entries in each list of [Holders].
const MaxHolders = 500

// Holders tells which clients may still send requests to some instances. Its numbers count a client
// once for each service.
type Holders struct {
	// StopCheck also covers the other services of the processes of the instances.
	StopCheck
	// Complete is set if the clients of all nodes are known, no node lists the instances, no subscriber is pending, and
	// the caches of callers have expired. A drain must also have done no harm unless it is forced, and without a service
	// it needs the process out of traffic everywhere.
	Complete     bool         `json:"complete"`
	Acknowledged int          `json:"acknowledged"` // subscribers that have a list without the instances
	Holding      int          `json:"holding"`      // the other subscribers
	Pending      []Subscriber `json:"pending"`      // the first MaxHolders of those
	Polling      int          `json:"polling"`      // clients that cannot acknowledge
	// PollingMore is set if a node had more polling clients than it can remember.
	PollingMore  bool      `json:"pollingMore,omitempty"`
	Pollers      []Poller  `json:"pollers"`           // the first MaxHolders of them
	NextPoll     time.Time `json:"nextPoll,omitzero"` // the latest of all polling clients
	ListingNodes []string  `json:"listingNodes"`      // nodes that still give an instance to clients
	SilentNodes  []string  `json:"silentNodes"`       // nodes that did not answer; their clients are not counted
	// UnknownNodes are the silent nodes with their causes, and the nodes whose clients may be reconnecting.
	UnknownNodes []UnknownNode `json:"unknownNodes,omitempty"`
	// PushOffNodes have pending subscribers and send no pushes, because the switch pushEnabled is off.
	PushOffNodes []string `json:"pushOffNodes,omitempty"`
	// ViaLink is set if a link subscribes. The callers at its other registry get the time of a cache.
	ViaLink bool `json:"viaLink,omitempty"`
	// UnknownAddress is set by GET holders if no address is registered, overridden, recently lost or held.
	UnknownAddress bool `json:"unknownAddress,omitempty"`
	// NoneInTraffic is set by GET holders if the service has no instance in traffic; see [DrainResult].Emptied.
	// For a query without a service, it is set if that applies to one of the services that have callers.
	NoneInTraffic bool `json:"noneInTraffic,omitempty"`
	// Unserved lists the services that have callers and no instance in traffic.
	Unserved []ServiceName `json:"unserved,omitempty"`
	// Ignoring are the first MaxHolders of their callers whose SDK ignores an empty list, and so keeps the instances.
	Ignoring []Subscriber `json:"ignoring,omitempty"`
	// ClientsHidden is set if Pending, Pollers or Ignoring lack clients that the caller may not identify; see [Hidden].
	ClientsHidden bool `json:"clientsHidden,omitempty"`
	// OtherServices still have one of the processes in traffic, or callers that use it.
	OtherServices []ServiceName `json:"otherServices,omitempty"`
	// OtherPorts are the first MaxHolders addresses that other clients have registered at the same hosts. They may belong
	// to other processes, so they are no obstacle.
	OtherPorts []string `json:"otherPorts,omitempty"`
	// LostMs is the time until the last of the disconnected subscribers is given up.
	LostMs int64 `json:"lostMs,omitempty"`
	// CachingMs is the time that is left once all subscribers have acknowledged, until the last caller has stopped using
	// its previous list. Caching counts the callers that may use Spring Cloud, whose load balancer has a cache.
	Caching   int   `json:"caching,omitempty"`
	CachingMs int64 `json:"cachingMs,omitempty"`
}

// SubscribersQuery selects a page of the subscribers of a service.
type SubscribersQuery struct {
	ServiceName
	Page
	Sort string `query:"sort"` // empty: SubscribersOutdatedFirst
}

// Orders of subscribers. Only that by address is stable from page to page while the service changes.
const (
	SubscribersOutdatedFirst = "outdated"
	SubscribersByAddress     = "address"
)

// HoldersQuery selects instances of a service. Without a service it selects from all services that the caller may
// read; an empty namespace or group then stands for all.
type HoldersQuery struct {
	ServiceName
	Address string `query:"address"` // ip or ip:port; several with commas. Only the continued wait of a drain needs none.
	Cluster string `query:"cluster"` // several with commas; empty: any
	Settle  string `query:"settle"`  // see [DrainQuery]
}

// Client is a gRPC connection, a subscriber over UDP, or an address that sends heartbeats over HTTP.
type Client struct {
	Caller
	Since         time.Time `json:"since,omitzero"`      // when it connected; not known for heartbeats
	LastActive    time.Time `json:"lastActive,omitzero"` // its last message; for heartbeats only in [ClientDetails]
	Publications  int       `json:"publications"`        // services in which it has ephemeral instances
	Subscriptions int       `json:"subscriptions"`
	Outdated      int       `json:"outdated"` // subscriptions that are not current
	BehindMs      int64     `json:"behindMs"` // the largest of its subscriptions
	LastAck       time.Time `json:"lastAck,omitzero"`
	// Listens counts the configurations that it listens to.
	Listens int `json:"listens,omitempty"`
	// ConfigOnly is set for a connection that cannot register or subscribe. SDKs open one for configurations,
	// beside the one for services.
	ConfigOnly bool `json:"configOnly,omitempty"`
}

// ClientsQuery selects a page of the clients of all nodes, sorted by IP address as text.
type ClientsQuery struct {
	Page
	Text  string `query:"q"`     // part of the id, address, application or agent, in any letter case
	Node  string `query:"node"`  // empty: all
	Agent string `query:"agent"` // exactly this SDK and version; empty: all
	IP    string `query:"ip"`    // exactly this IP address; empty: all
}

// AgentsQuery selects a page of the agents of all clients, sorted as text.
type AgentsQuery struct {
	Page
}

// Agent is an SDK with its version, as clients report it.
type Agent struct {
	Agent   string `json:"agent"`
	Clients int    `json:"clients"`
}

// ClientQuery names a client.
type ClientQuery struct {
	ID string `query:"id,required"`
}

// ClientDetails is a client with those of its services that the caller may read.
type ClientDetails struct {
	Client
	Publishes  []Publication `json:"publishes"`
	Subscribes []Subscriber  `json:"subscribes"`
}

// Publication has the instances of one client in one service.
type Publication struct {
	ServiceName
	Addresses []string `json:"addresses"`
}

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
	NeighborHidden      = "hidden" // counts the applications and addresses that the caller may not identify; see [Hidden]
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

// Connection describes one gRPC connection for operators.
type Connection struct {
	ID         string
	ClientIP   string // as the client reports it
	RemoteIP   string // as the network reports it
	RemotePort int
	LocalPort  int
	Version    string // name and version of the client
	App        string
	Tenant     string            // empty: the client reported none
	Labels     map[string]string // never nil
	Abilities  map[string]bool   // nil: the client reported none
	Created    time.Time
	Active     time.Time // last message of the client
}
