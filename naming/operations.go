package naming

import "time"

// Change is an operator's change of an instance. nil values do not change.
type Change struct {
	Weight  *float64 `json:"weight,omitempty"`
	Enabled *bool    `json:"enabled,omitempty"`
	// Metadata replaces the metadata of earlier changes.
	Metadata map[string]string `json:"metadata,omitzero"`
	// Until is the time at which weight, enabled and metadata return to the published values. The
	// zero time removes an earlier end. A drain has an end of its own.
	Until *time.Time `json:"until,omitempty"`

	// The registry sets the following fields of an [Override], and ignores them in a request, except [ByMigrate].

	By      string    `json:"by,omitempty"`           // the author of the last change, as user@ip or ip; empty: unknown
	At      time.Time `json:"at,omitzero"`            // the time of the last change; zero: unknown
	Stamp   Stamp     `json:"stamp,omitempty,string"` // the same by the clock of the cluster; see [Override.For]
	Drained *Drained  `json:"drained,omitempty"`      // read it with [Override.Drain]
}

// SettingsChange is an operator's change of the settings of a service. It replaces the
// metadata and the selector, as Nacos does.
type SettingsChange struct {
	ProtectThreshold *float64          `json:"protectThreshold,omitempty"` // nil does not change
	Metadata         map[string]string `json:"metadata"`
	Selector         Selector          `json:"selector"`
}

// BeatAnswer is the answer to a heartbeat.
type BeatAnswer struct {
	Known    bool          // false: the instance is not registered
	Interval time.Duration // until the next heartbeat
}

// Counts are numbers of one node for operators.
type Counts struct {
	Services, Instances  int // empty services included
	Subscriptions        int
	Connections          int // of gRPC
	EphemeralPublishers  int // HTTP clients with ephemeral instances
	PersistentPublishers int // addresses with persistent instances
}

// Search selects services by parts of their names, without patterns. It trims the texts; a blank
// text matches everything.
type Search struct {
	Namespace string // exact; empty: all
	Name      string // part of the plain name
	Group     string // part of the group
	NotEmpty  bool   // only services with instances
	Visible   Visibility
}

// Client is a publisher or subscriber in the API for operators. Its id is the id of the gRPC
// connection, or "ip:port" for HTTP and UDP. One address can be an ephemeral and a persistent client.
type Client struct {
	ID         string
	Ephemeral  bool
	Connection bool      // of gRPC
	Updated    time.Time // last contact with this node; zero: none
	App, Agent string    // empty: unknown
	IP         string    // empty: unknown
	Port       int       // 0: unknown
}

// Published is one instance of a service with the client that published it.
type Published struct {
	Service  ServiceKey
	Client   string // its id
	Instance *Registration
}
