package presence

import (
	"context"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// Stamp returns when a request has arrived, by the clock that the nodes share.
func (t *Tracker) Stamp(ctx context.Context) naming.Stamp {
	return t.store.Stamp(consistency.ArrivalOf(ctx))
}

// LocalTime converts a stamp to the clock of this machine, in whole milliseconds. It ignores an offset below a second,
// so that nodes with synchronized clocks show the same time.
func (t *Tracker) LocalTime(s naming.Stamp) time.Time {
	ahead := time.Until(t.store.Stamp(consistency.Arrival{}).Time()).Truncate(time.Second)
	return s.Time().Add(-ahead).Truncate(time.Millisecond)
}

// Registered is [consistency.Ephemeral.Registered].
func (t *Tracker) Registered(svc naming.ServiceKey, connection string) []*naming.Registration {
	return t.store.Registered(svc, connection)
}

// Holder returns the ephemeral instance that clients see at an address, and its life. If there is none, it returns an
// empty instance with the life that a client would continue there. Do not call it from a watcher of the stores.
func (t *Tracker) Holder(svc naming.ServiceKey, k naming.InstanceKey) (*naming.Registration, naming.Life) {
	s, _ := t.store.ServiceAt(svc, k)
	if len(s.Instances) == 0 {
		return new(naming.Registration), t.store.Life(svc, k)
	}
	return s.Instances[0], s.LifeAt(0)
}
