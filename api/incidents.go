package api

import "time"

// ChangedBefore lists the publications that the lost instances of a service were sent in the 15 minutes before
// their end. It states what happened, and not what caused the problem.
type ChangedBefore struct {
	// Items has up to three publications that the caller may read. The likeliest cause is first, then those that are still in
	// effect, and among them the one that reached the most lost instances.
	Items []PrecedingChange `json:"items"`
}

// PrecedingChange is one publication of [ChangedBefore].
type PrecedingChange struct {
	ConfigName
	Version  int64  `json:"version"`
	Replaces int64  `json:"replaces,omitempty"` // the version that its clients had before; 0: there was none
	Release  string `json:"release,omitempty"`  // the name of a gray release; empty: the main content
	Removed  bool   `json:"removed,omitempty"`  // the version removes the configuration, or stops Release
	Live     bool   `json:"live"`               // no later change has replaced it, so it can be undone
	// KeptBy is the live version, if that has replaced this one and still has some of its lines.
	KeptBy int64 `json:"keptBy,omitempty"`
	// Suspect is set for at most one change, if there is strong evidence that undoing it ends the incident. The
	// fix of the problem then has the command.
	Suspect bool `json:"suspect,omitempty"`
	// Batch has written the version together with other configurations.
	Batch Batch `json:"batch,omitzero"`
	// Promoted is the promotion of Release, if that is the live main content.
	Promoted *Promotion `json:"promoted,omitempty"`
	Author   string     `json:"author,omitempty"`
	Time     time.Time  `json:"time"`
	LeadMs   int64      `json:"leadMs"` // from the publication to the start of the present failure of an instance that got it

	Lost      Reach `json:"lost"`
	Remaining Reach `json:"remaining"` // the other instances in traffic
	// HealthyServices counts the other services that got it, have instances in traffic, and are losing none.
	HealthyServices int `json:"healthyServices"`
	// SameAddress is set if a reader of the configuration was matched to an instance by its address, and not
	// by its connection.
	SameAddress bool `json:"sameAddress,omitempty"`

	Text        string         `json:"text"` // for people
	TextMessage EncodedMessage `json:"textMessage,omitempty"`
}

// Promotion is the version by which a gray release has become the main content.
type Promotion struct {
	Version  int64 `json:"version"`
	Replaces int64 `json:"replaces,omitempty"` // 0: there was no main content
}

// Reach counts a set of instances, and those among them that were sent a publication.
type Reach struct {
	Instances int `json:"instances"`
	Sent      int `json:"sent"`
	Unknown   int `json:"unknown,omitempty"` // they share their address with other processes, of which some got it
}

// ServiceProblem is the short form of a [Problem] of a service. It is up to 10 seconds old.
type ServiceProblem struct {
	Code     ProblemCode `json:"code"`
	Severity Severity    `json:"severity"`
	Count    int         `json:"count,omitempty"` // of lost or restarting instances; 0 for the other codes
}

// The periods of a [Timeline].
const (
	PeriodHour = "hour" // 60 buckets of a minute
	PeriodDay  = "day"  // 96 buckets of a quarter hour
)

// TimelineQuery is the query of GET /rollcall/v1/service/timeline.
type TimelineQuery struct {
	ServiceName
	Period string `query:"period"` // empty: PeriodHour
}

// Timeline shows the healthy instances in traffic and the changes of a service during the last hour or day.
type Timeline struct {
	Start       time.Time        `json:"start"` // of the first bucket
	Now         time.Time        `json:"now"`   // is within the last bucket
	StepSeconds int              `json:"stepSeconds"`
	Buckets     []TimelineBucket `json:"buckets"` // the oldest first
	Marks       []TimelineMark   `json:"marks"`   // the oldest first
}

// TimelineBucket has the numbers of healthy instances in traffic during one step of a [Timeline].
type TimelineBucket struct {
	Low  int `json:"low"`
	High int `json:"high"`
	Last int `json:"last"` // at its end, or now
	// Restarts counts the addresses that returned after they had ended without deregistering.
	Restarts int `json:"restarts,omitempty"`
	// Unobserved is set if no node was running, or none has kept the history. The numbers then mean nothing.
	Unobserved bool `json:"unobserved,omitempty"`
}

// The kinds of a [TimelineMark].
const (
	MarkPublication = "publication" // instances were sent a new version of a configuration
	MarkDrain       = "drain"       // an operator has drained instances
	MarkVersion     = "version"     // an instance has a new value of the metadata key version
)

// TimelineMark is a change that concerns a service. Neighbouring marks of one kind can be merged into the last one.
type TimelineMark struct {
	Kind  string    `json:"kind"`
	Time  time.Time `json:"time"`
	Count int       `json:"count"` // of the merged marks; at least 1

	Config  *ConfigName `json:"config,omitempty"` // of a publication, like Version
	Version int64       `json:"version,omitempty"`
	Value   string      `json:"value,omitempty"` // the new value of version, or the address of a drained instance
}

// ServiceConfig is a configuration that processes of a service listen to.
type ServiceConfig struct {
	ConfigName
	SameAddress bool `json:"sameAddress,omitempty"` // as in [PrecedingChange]
}

// MapQuery is the query of GET /rollcall/v1/map.
type MapQuery struct {
	Namespace string `query:"namespace"` // empty: the default one
}

// Map shows who subscribes to whom in a namespace. A client that polls a service counts as a subscriber.
type Map struct {
	// Vertices has the services of the namespace, also those that have only subscribers left, and then the
	// subscribers that publish no service but have the name of an application.
	Vertices  []Vertex `json:"vertices"`
	Edges     []Edge   `json:"edges"`
	Truncated bool     `json:"truncated,omitempty"` // the edges with the fewest clients are left out
	Missing   []string `json:"missing,omitempty"`   // nodes that did not answer
	Partial   bool     `json:"partial,omitempty"`   // as in [List]
	// ClientsHidden is set if applications are left out, because the caller may not identify them; see [Hidden].
	ClientsHidden bool `json:"clientsHidden,omitempty"`
}

// Vertex is a service or an application in a [Map].
type Vertex struct {
	Kind      string           `json:"kind"` // NeighborService or NeighborApplication
	Name      string           `json:"name"`
	Group     string           `json:"group,omitempty"` // of a service, like the following
	Instances int              `json:"instances"`
	InTraffic int              `json:"inTraffic"`
	Clients   int              `json:"clients"`            // that subscribe to it, also those without a vertex
	Problems  []ServiceProblem `json:"problems,omitempty"` // worst first
}

// Edge says that clients of one [Vertex] subscribe to another.
type Edge struct {
	From    int `json:"from"` // position in Vertices, like To
	To      int `json:"to"`
	Clients int `json:"clients"`
}
