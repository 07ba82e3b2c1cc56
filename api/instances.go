package api

import "time"

// The states of an instance. If several apply, the last one counts.
const (
	InstanceHealthy   = "healthy"
	InstanceUnhealthy = "unhealthy"
	InstanceStarting  = "starting" // its process has not passed its check yet
	InstanceDisabled  = "disabled"
	InstanceDrained   = "drained"
)

// InstanceStates returns the values of [InstanceFilter].State: the states, and "overridden" for instances
// with an override.
func InstanceStates() []string {
	return []string{InstanceHealthy, InstanceUnhealthy, InstanceStarting, InstanceDisabled, InstanceDrained, "overridden"}
}

// Instance has all facts about one instance of a service.
type Instance struct {
	ServiceName
	Address   string `json:"address"` // ip:port, with an IPv6 address in brackets
	IP        string `json:"ip"`      // as registered
	Port      int    `json:"port"`
	Cluster   string `json:"cluster"`
	ID        string `json:"id"`
	Ephemeral bool   `json:"ephemeral"`
	// Copy is set if the instance is registered at another registry, and a link has copied it. Node, Connection and
	// Registered are then those of the link.
	Copy       bool   `json:"copy,omitempty"`
	CopiedFrom string `json:"copiedFrom,omitempty"` // the addresses of that registry, if they are known

	State  string `json:"state"`            // such as InstanceHealthy
	Reason string `json:"reason,omitempty"` // for people: why it is not simply healthy and in traffic
	// InTraffic reports whether clients choose it: it is enabled, has a weight, and is listed as healthy.
	InTraffic bool `json:"inTraffic"`

	InstanceValues                // with the override applied
	Published      InstanceValues `json:"published"` // as its client registered it
	Override       *Override      `json:"override,omitempty"`
	Health         Health         `json:"health"`

	// Node holds the connection or the heartbeat timer; empty for a persistent instance.
	Node       string `json:"node,omitempty"`
	Connection string `json:"connection,omitempty"` // id of the gRPC connection; empty: registered over HTTP
	// OtherPublishers are the ids of further clients that have registered this address. Their values are not shown.
	OtherPublishers []string `json:"otherPublishers,omitempty"`
	// Registered is the last registration of an ephemeral instance. A heartbeat counts as one if it makes the
	// instance healthy again, or moves its timer to another node.
	Registered time.Time `json:"registered,omitzero"`
	// LastHeartbeat is absent for an instance without heartbeats, and if its node did not answer.
	LastHeartbeat time.Time `json:"lastHeartbeat,omitzero"`
}

// InstanceValues are the values of an instance that an operator can override.
type InstanceValues struct {
	Weight   float64           `json:"weight"`
	Enabled  bool              `json:"enabled"`
	Metadata map[string]string `json:"metadata"`
}

// Override is the sum of the changes that operators made to an instance.
type Override struct {
	Weight   *float64          `json:"weight,omitempty"`
	Enabled  *bool             `json:"enabled,omitempty"`
	Metadata map[string]string `json:"metadata,omitempty"`
	By       string            `json:"by,omitempty"` // author of the last change; absent if an earlier release wrote it
	Time     time.Time         `json:"time,omitzero"`
	Expires  time.Time         `json:"expires,omitzero"`
	Drain    *InstanceDrain    `json:"drain,omitempty"`
}

// InstanceDrain describes why an instance is drained.
type InstanceDrain struct {
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until,omitzero"`
	By     string    `json:"by,omitempty"`
	Reason string    `json:"reason,omitempty"`
}

// The causes of an instance's health.
const (
	HealthRegistered  = "registered" // the value of the registration counts
	HealthConnection  = "connection" // it has a gRPC connection
	HealthHeartbeat   = "heartbeat"
	HealthNoHeartbeat = "no-heartbeat"
	HealthCheckPassed = "check-passed"
	HealthCheckFailed = "check-failed"
	HealthStarting    = "starting"
	HealthOperator    = "operator"
)

// Health is the actual health of an instance, whatever protection shows to clients.
type Health struct {
	Healthy bool      `json:"healthy"`
	Cause   string    `json:"cause"` // such as HealthNoHeartbeat
	Text    string    `json:"text"`  // for people
	Since   time.Time `json:"since,omitzero"`
	Check   string    `json:"check,omitempty"` // type of its check; empty for an ephemeral instance without one
	Nodes   []string  `json:"nodes,omitempty"` // that saw the check fail
	// Protected reports that it is unhealthy, and that protection lists it as healthy.
	Protected bool `json:"protected,omitempty"`
}

// InstanceFilter selects instances of a service. An instance must pass all fields that are set.
type InstanceFilter struct {
	ServiceName
	Address  string `query:"address"`  // ip:port or ip; several with commas
	Cluster  string `query:"cluster"`  // several with commas
	State    string `query:"state"`    // one of InstanceStates
	Selector string `query:"selector"` // of metadata: key=value, key!=value, key or !key; several with commas
}

// InstanceQuery is the query of GET /rollcall/v1/instances. The order is by cluster, ip and port. The
// nodes in [List].Missing take no instance from the list, only the times of heartbeats.
//
// With an address and no service it lists the instances of all services that the caller may read, by service.
// An empty namespace or group then stands for all. The namespace [AllNamespaces] needs neither an address nor a service;
// without them, the total counts only the page.
type InstanceQuery struct {
	InstanceFilter
	Search string `query:"q"` // a part of ip:port
	Page
	Consistent bool `query:"consistent"` // include every persistent write that was acknowledged before
}

// InstanceTarget selects the instances to change, deregister or probe. It needs an address or a selector.
// Each address must have an instance.
type InstanceTarget struct {
	InstanceFilter
	DryRun bool `query:"dryRun"` // check the request, and return the instances as they are
}

// InstanceChange is the body of PATCH /rollcall/v1/instances. Absent values stay as they are.
type InstanceChange struct {
	// Clear first removes the override with its drain, and a health that an operator has set.
	Clear bool `json:"clear,omitempty"`
	// Reset first removes single values that an operator has set: weight, enabled, healthy or metadata.KEY. A drain stays.
	Reset   []string `json:"reset,omitempty"`
	Weight  *float64 `json:"weight,omitempty"`
	Enabled *bool    `json:"enabled,omitempty"`
	// Metadata sets single keys; null removes one. A key that the client of an ephemeral instance publishes
	// can only return to its published value.
	Metadata map[string]*string `json:"metadata,omitempty"`
	// ExpiresInMs is the time until weight, enabled and metadata return to the published values; 0: never.
	ExpiresInMs *int64 `json:"expiresInMs,omitempty"`
	// Healthy sets the health of a persistent instance in a cluster without checks.
	Healthy *bool `json:"healthy,omitempty"`
}

// InstanceResults has one result for each selected instance.
type InstanceResults struct {
	Items  []InstanceResult `json:"items"`
	DryRun bool             `json:"dryRun,omitempty"`
}

// InstancesError is the answer to a change that has failed for some instances, and succeeded for others. It is an
// [Error] with the outcome for each.
type InstancesError struct {
	Code   Code             `json:"code"`
	Text   string           `json:"text"`
	Hint   string           `json:"hint"`
	Reason string           `json:"reason,omitempty"`
	Items  []InstanceResult `json:"items"`
}

func (e *InstancesError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the [*Error].
func (e *InstancesError) Unwrap() error {
	return &Error{Code: e.Code, Text: e.Text, Hint: e.Hint, Reason: e.Reason}
}

// InstanceResult is the outcome for one instance.
type InstanceResult struct {
	Address string `json:"address"`
	Cluster string `json:"cluster"`
	// Instance is the state after a change, or before a deregistration. It is absent if the caller may not read it.
	Instance *Instance `json:"instance,omitempty"`
	Error    *Error    `json:"error,omitempty"` // absent: success

	Unchanged bool   `json:"unchanged,omitempty"` // the instance already had the values of a change
	MovedFrom string `json:"movedFrom,omitempty"` // the cluster that had the address before a registration
}

// Registration is the body of POST /rollcall/v1/instances.
type Registration struct {
	Address   string            `json:"address"`             // ip:port
	Cluster   string            `json:"cluster,omitempty"`   // default: DEFAULT
	Weight    *float64          `json:"weight,omitempty"`    // default: 1
	Enabled   *bool             `json:"enabled,omitempty"`   // default: true
	Ephemeral *bool             `json:"ephemeral,omitempty"` // default: the switch defaultInstanceEphemeral
	Metadata  map[string]string `json:"metadata,omitempty"`
}
