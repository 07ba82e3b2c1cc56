package api

import "rollcall/naming"

// ServiceNameOf returns the name of the service with a key.
func ServiceNameOf(k naming.ServiceKey) ServiceName {
	return ServiceName{Namespace: k.Namespace, Group: k.Group, Service: k.Name}
}

// ServiceKey returns the key of the service. It fills in no defaults.
func (n ServiceName) ServiceKey() naming.ServiceKey {
	return naming.ServiceKey{Namespace: n.Namespace, Group: n.Group, Name: n.Service}
}

// ConfigNameOf returns the name of the configuration with a key, whose Name is the data id.
func ConfigNameOf(k naming.ServiceKey) ConfigName {
	return ConfigName{Namespace: k.Namespace, Group: k.Group, DataID: k.Name}
}

// ConfigKey returns the key of the configuration. It fills in no defaults.
func (n ConfigName) ConfigKey() naming.ServiceKey {
	return naming.ServiceKey{Namespace: n.Namespace, Group: n.Group, Name: n.DataID}
}
