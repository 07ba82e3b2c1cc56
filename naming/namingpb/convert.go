// Package namingpb contains the encoding of services and instances in protobuf messages, for
// the Raft log and for the calls between nodes.
package namingpb

import (
	"rollcall/naming"
)

// FromKey returns the message of a service key.
func FromKey(k naming.ServiceKey) *ServiceKey {
	return &ServiceKey{Namespace: k.Namespace, Group: k.Group, Name: k.Name}
}

// Key returns the service key of a message; the zero key for nil.
func (x *ServiceKey) Key() naming.ServiceKey {
	return naming.ServiceKey{Namespace: x.GetNamespace(), Group: x.GetGroup(), Name: x.GetName()}
}

// FromInstance returns the message of an instance; nil for nil. Equal instances have equal
// messages.
func FromInstance(i *naming.Registration) *Instance {
	if i == nil {
		return nil
	}
	m := &Instance{
		Id: i.ID, Ip: i.IP, Port: uint32(i.Port), Cluster: i.Cluster, Weight: i.Weight,
		Healthy: i.Healthy, Enabled: i.Enabled, Ephemeral: i.Ephemeral, SelfRegistered: i.SelfRegistered,
	}
	for key, value := range i.Metadata.All() {
		m.Metadata = append(m.Metadata, key, value)
	}
	return m
}

// Instance returns the instance of a message; nil for nil.
func (x *Instance) Instance() *naming.Registration {
	if x == nil {
		return nil
	}
	i := &naming.Registration{
		ID: x.Id, IP: x.Ip, Port: int(x.Port), Cluster: x.Cluster, Weight: x.Weight,
		Healthy: x.Healthy, Enabled: x.Enabled, Ephemeral: x.Ephemeral, SelfRegistered: x.SelfRegistered,
	}
	pairs := make([]naming.Pair, len(x.Metadata)/2)
	for n := range pairs {
		pairs[n] = naming.Pair{Key: x.Metadata[2*n], Value: x.Metadata[2*n+1]}
	}
	i.Metadata = naming.PackMetadata(pairs)
	return i
}
