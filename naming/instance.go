package naming

import (
	"maps"
	"strconv"
	"strings"
)

// Instance is one registered ip:port, as applications register and get it. Those of a list are shared: do not change
// them, but use [Instance.With]. Nodes keep a [Registration] instead.
type Instance struct {
	// ID is empty unless the client set one or requested a generated number, see
	// [Instance.InstanceID].
	ID        string
	IP        string
	Cluster   string
	Metadata  map[string]string // nil: none
	Weight    float64
	Port      int
	Healthy   bool
	Enabled   bool
	Ephemeral bool
}

// NewInstance returns an instance with the defaults of the protocol: weight 1,
// healthy, enabled, ephemeral, cluster DEFAULT.
func NewInstance(ip string, port int) Instance {
	return Instance{
		IP: ip, Port: port, Cluster: DefaultCluster, Weight: 1,
		Healthy: true, Enabled: true, Ephemeral: true,
	}
}

// Pack returns the instance as nodes keep it.
func (i *Instance) Pack() *Registration {
	return &Registration{
		ID: i.ID, IP: i.IP, Cluster: i.Cluster, Metadata: MetadataOf(i.Metadata), Weight: i.Weight, Port: i.Port,
		Healthy: i.Healthy, Enabled: i.Enabled, Ephemeral: i.Ephemeral,
	}
}

// Key returns the key of the instance within its service.
func (i *Instance) Key() InstanceKey { return InstanceKey{Cluster: i.Cluster, IP: i.IP, Port: i.Port} }

// InstanceID returns the ID, or ip#port#cluster#group@@service if it is empty.
func (i *Instance) InstanceID(svc ServiceKey) string { return instanceID(i.ID, i.Key(), svc) }

func instanceID(id string, k InstanceKey, svc ServiceKey) string {
	if id != "" {
		return id
	}
	return k.IP + "#" + strconv.Itoa(k.Port) + "#" + k.Cluster + "#" + svc.Grouped()
}

// CopySuffix ends the ID of an instance that a link has copied from another registry.
const CopySuffix = "#copy"

// IsCopy reports whether a link has copied the instance from the registry where it is registered.
func (i *Instance) IsCopy() bool { return isCopy(i.ID, i.Ephemeral) }

func isCopy(id string, ephemeral bool) bool { return ephemeral && strings.HasSuffix(id, CopySuffix) }

// With returns a changed copy. change must replace Metadata instead of changing the map.
func (i *Instance) With(change func(*Instance)) *Instance {
	c := *i
	change(&c)
	return &c
}

// Equal reports whether two instances have the same fields.
func (i *Instance) Equal(o *Instance) bool {
	if i == o {
		return true
	}
	return i.ID == o.ID && i.IP == o.IP && i.Port == o.Port && i.Cluster == o.Cluster &&
		i.Weight == o.Weight && i.Healthy == o.Healthy && i.Enabled == o.Enabled &&
		i.Ephemeral == o.Ephemeral && maps.Equal(i.Metadata, o.Metadata)
}
