package grpcapi

import (
	"slices"

	"rollcall/naming"
)

// noteReturn records whether a new connection repeats the registration of an earlier one. Call it before the registration.
// The lookup reads the whole service, so it is made only for connections to which [conn.mayBeAbandoned] can apply.
func (c *call) noteReturn(svc naming.ServiceKey, instances ...*naming.Registration) {
	if !c.queuesSwitches.Load() || c.returned.Load() || c.age() >= replacementTime || len(instances) == 0 {
		return
	}
	if !c.server.clients.Publishes(c.id, svc) {
		listed := c.registry.InstancesAt(svc, instances[0].IP, instances[0].Port)
		if slices.ContainsFunc(listed, func(i *naming.Registration) bool { return i.Ephemeral }) {
			c.returned.Store(true)
		}
	}
}

// mayBeAbandoned reports whether a client that has just reconnected may switch servers once more; see
// [rollcall/server/internal/request/agent.QueuesSwitches]. It then needs up to 3 s to register again.
func (c *conn) mayBeAbandoned() bool { return c.returned.Load() && c.age() < replacementTime }
