package adminapi

import (
	"cmp"

	"rollcall/api"
	"rollcall/naming"
)

// allowedService returns the key of a service, if it is valid and the caller has the route's permission for it.
func (q *request) allowedService(name api.ServiceName) (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: cmp.Or(name.Namespace, naming.DefaultNamespace), Group: cmp.Or(name.Group, naming.DefaultGroup), Name: name.Service}
	if k.Name == "" {
		return k, invalid("name a service; GET "+prefix+"services lists them", "parameter service is missing")
	}
	if err := naming.CheckKey(k); err != nil {
		return k, err
	}
	return k, q.Allow(k)
}
