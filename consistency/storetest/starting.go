package storetest

import (
	"rollcall/consistency"
	"rollcall/naming"
)

// Starting returns nil: a fake has no clients, so it has no starting process to probe.
func (*Fake) Starting(naming.ServiceKey, naming.InstanceKey) (*naming.Registration, naming.Life) {
	return nil, naming.Life{}
}

// Admit does nothing; see [Fake.Starting].
func (*Fake) Admit(naming.ServiceKey, naming.InstanceKey, naming.Stamp, consistency.Cause) {}
