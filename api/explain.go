package api

import "time"

// ExplainQuery is the query of GET /rollcall/v1/explain. It needs a service, an address, or both.
//
// A service alone selects its instances that are unhealthy, out of traffic, or were removed in the last
// hour. An address alone is looked up in all services, or in those of the namespace and group if they are set.
type ExplainQuery struct {
	ServiceName
	Page
	Address string `query:"address"` // ip:port or ip
	Cluster string `query:"cluster"` // empty: any
	Client  string `query:"client"`  // IP address or id of a subscriber; its list is explained
	// Removed selects only the instances that were removed in the last hour and have not returned, the latest first.
	// The list may be empty. The summary also counts the registered instances.
	Removed bool `query:"removed"`
}

// Explanations is a page of explanations, ordered by service and address.
type Explanations struct {
	Summary        string   `json:"summary"`                  // one sentence about all pages
	SummaryMessage *Message `json:"summaryMessage,omitempty"` // the summary for programs
	List[Explanation]
	// Refused has up to 20 refused registrations of the service or address, one for each client. Later pages have none.
	Refused []Problem `json:"refused,omitempty"`
	// Problems says whether a named service has lost instances, or has restarting ones. Later pages have none.
	Problems []Problem `json:"problems,omitempty"`
}

// Explanation says why an instance is in traffic, unhealthy, out of traffic or removed.
type Explanation struct {
	ServiceName
	Address        string   `json:"address"`
	Cluster        string   `json:"cluster,omitempty"`
	Summary        string   `json:"summary"`                  // one sentence
	SummaryMessage *Message `json:"summaryMessage,omitempty"` // the summary for programs

	// Finding is that of the first step with the result stop. Without one, its reason is ReasonInTraffic.
	Finding
	Steps []Step `json:"steps"` // all of them, in their order
}

// Finding is a reason with its circumstances, as far as they are known.
type Finding struct {
	// Reason is the kind of the event that reports it, or else one of the constants such as ReasonDisabled.
	Reason string    `json:"reason,omitempty"`
	Cause  string    `json:"cause,omitempty"` // as in [Event]
	Time   time.Time `json:"time,omitzero"`
	Node   string    `json:"node,omitempty"`  // several with commas
	Actor  string    `json:"actor,omitempty"` // as in [Event]
}

// Step is one link of the chain from a registration to the list of a client.
type Step struct {
	Step        string         `json:"step"`                  // such as StepRegistered
	Result      string         `json:"result"`                // such as ResultStop
	Text        string         `json:"text,omitempty"`        // for people; empty: the step has no information
	TextMessage EncodedMessage `json:"textMessage,omitempty"` // the text for programs
	Finding
}

// The steps, in their order.
const (
	StepRegistered = "registered"
	StepKind       = "kind"
	StepPublisher  = "publisher"
	StepCluster    = "cluster"
	StepEnabled    = "enabled"
	StepWeight     = "weight"
	StepHealth     = "health"
	StepProtection = "protection"
	StepSubscriber = "subscriber"
	StepNodes      = "nodes"
)

// The results of a step.
const (
	ResultOK      = "ok"
	ResultNote    = "note" // it does not change the list, but is worth knowing
	ResultStop    = "stop"
	ResultSkipped = "skipped" // it does not apply
)

// The reasons for which no event has a kind. Reasons are added, never removed or renamed.
const (
	ReasonInTraffic       = "in-traffic"
	ReasonNeverRegistered = "never-registered" // within the stored period of events
	ReasonRemoved         = "removed"          // it was registered, and no node has the event of its removal
	ReasonWrongKind       = "wrong-kind"
	ReasonOtherPublisher  = "other-publisher"
	ReasonClusterFilter   = "cluster-filter"
	ReasonDisabled        = "disabled"
	ReasonNoWeight        = "no-weight"
	ReasonStarting        = "starting"
	ReasonChecksOff       = "checks-off"
	ReasonCheckFrozen     = "check-frozen"
	ReasonNotSubscribed   = "not-subscribed"
	ReasonPolling         = "polling"
	ReasonPushPending     = "push-pending"
	ReasonPushOff         = "push-off"
	ReasonNodesDisagree   = "nodes-disagree"
	ReasonNodesMissing    = "nodes-missing"
)
