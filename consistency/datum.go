package consistency

import (
	"cmp"

	"rollcall/naming"
)

// Key names a published instance. It is comparable.
type Key struct {
	Service   naming.ServiceKey
	Publisher string
	Instance  naming.InstanceKey
}

// Compare orders keys by service, publisher and instance.
func (k Key) Compare(o Key) int {
	return cmp.Or(k.Service.Compare(o.Service), cmp.Compare(k.Publisher, o.Publisher), k.Instance.Compare(o.Instance))
}

// Datum is one published instance in a store.
type Datum struct {
	Key
	Version  Version // set by the store
	Instance *naming.Registration
	Life     naming.Life // of an ephemeral instance; set by the store
}

// ComparePrecedence orders the datums of one instance. Clients see the first: an own registration
// precedes a copy from another registry, and otherwise the newer one is first.
func (d Datum) ComparePrecedence(o Datum) int {
	return d.record().comparePrecedence(o.record())
}

func (d Datum) record() record { return record{d.Instance, d.Version, d.Life} }

// Publication is everything that one publisher has in one service.
type Publication struct {
	Service   naming.ServiceKey
	Publisher string
	Instances []*naming.Registration // empty: the publisher withdraws
	Cause     Cause                  // of the removal of instances that the publisher had before
	Actor     string                 // of the removal; empty: the publisher
	// Gone, in the ephemeral store, makes the publication remove only the instances with these keys
	// and keep the others. This node need not know them: their registration may be on its way from
	// another node. With CauseRegisteredElsewhere, it instead ends the grace period of the lost
	// connections at those keys that have a copy from another registry.
	Gone []*naming.Registration
	// Heartbeats is set for an HTTP client. It sends heartbeats, to any node, and its
	// publisher is its ip:port. Other publishers are connections to one node.
	Heartbeats bool
	// Stamp is when the request arrived, and Opened when its connection did. The ephemeral store sets them from the
	// [Arrival] of the request. The persistent store refuses a publication that has a Stamp and comes late.
	Stamp, Opened naming.Stamp
}

// Version orders the values of one datum: the larger wins. For persistent data Time is the
// index in the log. For ephemeral data it is a [naming.Stamp], and the node breaks ties.
type Version struct {
	Time uint64
	Node string
}

// Compare orders versions by time, then by node.
func (v Version) Compare(o Version) int {
	return cmp.Or(cmp.Compare(v.Time, o.Time), cmp.Compare(v.Node, o.Node))
}
