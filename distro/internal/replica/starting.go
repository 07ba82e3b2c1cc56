package replica

import (
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// awaitsProbe reports whether the node of an entry must probe it, because its process is starting.
func (e *entry) awaitsProbe() bool { return e.Starting && e.state == live }

// Starting returns the instance at an address, with its life, if this node has its client and its process is starting.
func (c *Core) Starting(svc naming.ServiceKey, k naming.InstanceKey) (newest *naming.Registration, life naming.Life) {
	for _, e := range c.at(c.addressOf(svc, k)) {
		if e.log == c.own && e.awaitsProbe() && e.Life.Began() >= life.Began() {
			newest = e.instance
			life = e.Life
		}
	}
	return newest, life
}

// Admit ends the start of the process that began at a time, if this node has its client.
func (c *Core) Admit(
	now time.Time, svc naming.ServiceKey, k naming.InstanceKey, began naming.Stamp, cause consistency.Cause,
) {
	c.begin(now)
	defer c.flush()
	a := c.addressOf(svc, k)
	for _, e := range slices.Clone(c.at(a)) { // a change reuses the slice
		if e.log != c.own || !e.awaitsProbe() || e.Life.Began() != began {
			continue
		}
		c.change(e, a, func() {
			e.Starting = false
			e.cause = cause
			c.restate(e)
		})
	}
}
