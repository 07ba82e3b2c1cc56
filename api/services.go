package api

import "time"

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
)

// ServiceSorts returns all orders of services.
func ServiceSorts() []string {
	return []string{SortName, SortUnhealthy, SortInstances, SortSubscribers, SortChanged}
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
	// InTraffic counts the instances that clients choose; see [Instance]. It is nil if the server is Nacos or a legacy release.
	InTraffic *int `json:"inTraffic,omitempty"`
	// Changed is when the answering node last applied a change of the service. A node applies all
	// services when it starts.
	Changed time.Time `json:"changed"`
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
