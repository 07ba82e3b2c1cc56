package adminapi

import (
	"rollcall/naming"
)

// removeInstance deregisters an instance, in any spelling of its address.
func removeInstance(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	k := naming.InstanceKey{Cluster: q.Text("clusterName", naming.DefaultCluster)}
	if k.Port, err = naming.ParsePort(q.Text("port", "")); err != nil {
		return nil, err
	}
	if k.IP, err = naming.RegisteredIP(q.Backend.Registry, svc, q.Text("ip", ""), k.Port); err != nil {
		return nil, err
	}
	if err := naming.CheckClusters(k.Cluster); err != nil {
		return nil, err
	}
	return "ok\n", q.Backend.Registry.Remove(q.Context(), svc, k)
}
