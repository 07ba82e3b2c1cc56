package raftstore

import (
	"rollcall/consistency"
	"rollcall/naming"
)

// setHealth applies an operation that only logs of format 1 contain. It does nothing if the
// instance is not published.
func setHealth(table *consistency.DataStore, op *HealthOp, v consistency.Version) {
	k := consistency.Key{
		Service: op.GetService().Key(), Publisher: op.GetPublisher(),
		Instance: naming.InstanceKey{Cluster: op.GetInstance().GetCluster(), IP: op.GetInstance().GetIp(), Port: int(op.GetInstance().GetPort())},
	}
	for _, i := range table.Published(k.Service, k.Publisher) {
		if i.Key() == k.Instance && i.Healthy != op.GetHealthy() {
			changed := i.With(func(c *naming.Registration) { c.Healthy = op.GetHealthy() })
			table.Apply([]consistency.Write{{
				Datum: consistency.Datum{Key: k, Version: v, Instance: changed}, Cause: consistency.Cause(op.GetCause()),
			}})
		}
	}
}
