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
	// Complete is set if all nodes have answered, none lists the instances, and no subscriber is pending.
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
}
