package api

import (
	"time"

	"rollcall/naming"
)

// The states of a service. It can have several, or none.
const (
	ServiceUnhealthy  = "unhealthy"  // an instance is unhealthy
	ServiceEmpty      = "empty"      // it has no instance
	ServiceProtected  = "protected"  // it has reached its protection threshold: clients get unhealthy instances too
	ServiceOverridden = "overridden" // an operator has changed or drained an instance
)

// ServiceStates returns all states of a service.
func ServiceStates() []string {
	return []string{ServiceUnhealthy, ServiceEmpty, ServiceProtected, ServiceOverridden}
}

// The orders of services. All but SortName begin with the largest or latest value.
const (
	SortName        = "name" // by namespace, group and name
	SortUnhealthy   = "unhealthy"
	SortInstances   = "instances"
	SortSubscribers = "subscribers"
	SortChanged     = "changed"
	// SortFailing begins with the services that have no instance in traffic, then those with lost or restarting
	// instances, then those with unhealthy ones. The others follow by name.
	// An empty service fails only if it has lost its instances while it had callers.
	// This order lists such a service also after it has expired, until its outage ends or is dismissed.
	SortFailing = "failing"
)

// ServiceSorts returns all orders of services.
func ServiceSorts() []string {
	return []string{SortName, SortUnhealthy, SortInstances, SortSubscribers, SortChanged, SortFailing}
}

// AllNamespaces stands for every namespace in a [ServicesQuery].
const AllNamespaces = "*"

// ServicesQuery selects a page of services.
type ServicesQuery struct {
	Namespace string `query:"namespace"` // empty: the default one
	Group     string `query:"group"`     // empty: all
	// Search finds a part of group@@name in any letter case, the ip or ip:port of an instance, or
	// key=value in the metadata of an instance or of the service.
	Search string `query:"q"`
	State  string `query:"state"`
	Sort   string `query:"sort"` // empty: SortName
	// Consistent includes every persistent write that any node has acknowledged. It needs a leader.
	Consistent bool `query:"consistent"`
	Page
}

// ServiceRow is one service in a list.
type ServiceRow struct {
	ServiceName
	Instances   int      `json:"instances"` // disabled ones included
	Healthy     int      `json:"healthy"`
	Disabled    int      `json:"disabled"`
	Subscribers int      `json:"subscribers"` // subscriptions at all nodes
	States      []string `json:"states"`
	// InTraffic counts the instances that clients choose; see [Instance]. It is nil if the server is Nacos.
	InTraffic *int `json:"inTraffic,omitempty"`
	// Changed is when the answering node last applied a change of the service. A node applies all
	// services when it starts.
	Changed time.Time `json:"changed"`
	// Problems has the problems and notices of the service, worst first.
	Problems []ServiceProblem `json:"problems,omitempty"`
}

// ServiceCounts are the numbers of services in each state.
type ServiceCounts struct {
	All        int `json:"all"`
	Unhealthy  int `json:"unhealthy"`
	Empty      int `json:"empty"`
	Protected  int `json:"protected"`
	Overridden int `json:"overridden"`
}

// ServiceList is a page of services. The subscribers of missing nodes are not counted.
type ServiceList struct {
	List[ServiceRow]
	Counts ServiceCounts `json:"counts"` // of the query without its state
	Groups []string      `json:"groups"` // the first 100 of the namespace; none for AllNamespaces
}

// ServiceUsage is the share of a service in the limits of its namespace.
type ServiceUsage struct {
	ServiceName
	Instances     int `json:"instances"`
	MetadataBytes int `json:"metadataBytes"`
}

// ServiceName names a service, in a query or in JSON. In a request, an empty namespace or group
// stands for the default one.
type ServiceName struct {
	Namespace string `json:"namespace" query:"namespace"`
	Group     string `json:"group"     query:"group"`
	Service   string `json:"service"   query:"service"`
}

// ServiceNameOf returns the name of the service with a key.
func ServiceNameOf(k naming.ServiceKey) ServiceName {
	return ServiceName{Namespace: k.Namespace, Group: k.Group, Service: k.Name}
}

// ServiceKey returns the key of the service. It fills in no defaults.
func (n ServiceName) ServiceKey() naming.ServiceKey {
	return naming.ServiceKey{Namespace: n.Namespace, Group: n.Group, Name: n.Service}
}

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
	Check     CheckSettings     `json:"check"`
}

// ServiceChange is the body of PATCH /rollcall/v1/service. Absent values stay as they are.
type ServiceChange struct {
	Create           bool               `json:"create,omitempty"` // the service, if it does not exist
	Kind             string             `json:"kind,omitempty"`   // of a new service; an existing one must have it
	ProtectThreshold *float64           `json:"protectThreshold,omitempty"`
	NoProtection     bool               `json:"noProtection,omitempty"` // removes the threshold
	Metadata         map[string]*string `json:"metadata,omitempty"`     // sets single keys; null removes one
}
