package namingform

import (
	"rollcall/naming"
)

// ListedInstance is an instance in the JSON format of servers.
type ListedInstance struct {
	InstanceID string            `json:"instanceId,omitempty"`
	IP         string            `json:"ip"`
	Port       int               `json:"port"`
	Cluster    string            `json:"clusterName"`
	Weight     float64           `json:"weight"`
	Healthy    bool              `json:"healthy"`
	Enabled    bool              `json:"enabled"`
	Ephemeral  bool              `json:"ephemeral"`
	Metadata   map[string]string `json:"metadata"`
}

// Listing is the list of a service's instances in the JSON format of servers.
type Listing struct {
	Name              string           `json:"name"`
	Group             string           `json:"groupName"`
	Clusters          string           `json:"clusters"`
	Hosts             []ListedInstance `json:"hosts"`
	LastRefTimeMs     int64            `json:"lastRefTime"`
	ReachedProtection bool             `json:"reachProtectionThreshold"`
	CacheMs           int64            `json:"cacheMillis"`
}

// ListingOf returns a list with the name and the instances of a service. The caller sets the other fields.
func ListingOf(svc naming.ServiceKey, instances []*naming.Instance) Listing {
	out := Listing{Name: svc.Name, Group: svc.Group, Hosts: []ListedInstance{}}
	for _, i := range instances {
		host := Listed(*i)
		host.InstanceID = i.InstanceID(svc)
		out.Hosts = append(out.Hosts, host)
	}
	return out
}

// Listed converts an instance. Its metadata is never nil.
func Listed(i naming.Instance) ListedInstance {
	out := ListedInstance{
		InstanceID: i.ID, IP: i.IP, Port: i.Port, Cluster: i.Cluster, Weight: i.Weight,
		Healthy: i.Healthy, Enabled: i.Enabled, Ephemeral: i.Ephemeral, Metadata: i.Metadata,
	}
	if out.Metadata == nil {
		out.Metadata = map[string]string{}
	}
	return out
}
