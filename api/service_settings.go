package api

// The kinds of a service. One without instances may have none.
const (
	ServiceEphemeral  = "ephemeral"
	ServicePersistent = "persistent"
)

// Service is the answer to GET /rollcall/v1/service. GET instances lists its instances.
type Service struct {
	ServiceName
	Kind     string            `json:"kind,omitempty"` // of the instances that it accepts
	Metadata map[string]string `json:"metadata"`
	// ProtectThreshold is the share of healthy instances at or below which all are listed as healthy. It is
	// absent if protection is off.
	ProtectThreshold *float64 `json:"protectThreshold,omitempty"`
	Protected        bool     `json:"protected"` // that is the case now

	Instances  int `json:"instances"`
	Healthy    int `json:"healthy"` // by their actual health
	InTraffic  int `json:"inTraffic"`
	Overridden int `json:"overridden"`

	Clusters []ServiceCluster `json:"clusters"` // that have instances or settings, sorted

	// Redacted is set if the caller may write, but not read, the service. The answer then has only its name.
	Redacted bool `json:"redacted,omitempty"`
}

// ServiceCluster is one cluster of a service.
type ServiceCluster struct {
	Name      string            `json:"name"`
	Instances int               `json:"instances"`
	Healthy   int               `json:"healthy"`
	Metadata  map[string]string `json:"metadata,omitempty"`
	Check     CheckSettings     `json:"check"` // of its persistent instances
}

// ServiceChange is the body of PATCH /rollcall/v1/service. Absent values stay as they are.
type ServiceChange struct {
	Create           bool               `json:"create,omitempty"` // the service, if it does not exist
	Kind             string             `json:"kind,omitempty"`   // of a new service; an existing one must have it
	ProtectThreshold *float64           `json:"protectThreshold,omitempty"`
	NoProtection     bool               `json:"noProtection,omitempty"` // removes the threshold
	Metadata         map[string]*string `json:"metadata,omitempty"`     // sets single keys; null removes one
}
