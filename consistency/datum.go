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
	Instance *naming.Instance
}

// ComparePrecedence orders the datums of one instance. Clients see the first: an own registration
// precedes a copy from another registry, and otherwise the newer one is first.
func (d Datum) ComparePrecedence(o Datum) int {
	return record{d.Instance, d.Version}.comparePrecedence(record{o.Instance, o.Version})
}

// Publication is everything that one publisher has in one service.
type Publication struct {
	Service   naming.ServiceKey
	Publisher string
	Instances []*naming.Instance // empty: the publisher withdraws
	Cause     Cause              // of the removal of instances that the publisher had before
	Actor     string             // of the removal; empty: the publisher
	// Gone, in the ephemeral store, makes the publication remove only the instances with these keys
	// and keep the others. This node need not know them: the registration of an HTTP client may be on
	// its way from another node. With CauseRegisteredElsewhere, it instead removes the instances of all
	// lost connections at those keys that have a copy from another registry.
	Gone []*naming.Instance
	// Heartbeats is set for an HTTP client. It sends heartbeats, to any node, and its
	// publisher is its ip:port. Other publishers are connections to one node.
	Heartbeats bool
}

// Version orders the values of one datum: the larger wins. For persistent data Time is the
// index in the log. For ephemeral data it is hybrid logical time, 48 bits of milliseconds and
// 16 bits of counter, and the node breaks ties.
type Version struct {
	Time uint64
	Node string
}

// Compare orders versions by time, then by node.
func (v Version) Compare(o Version) int {
	return cmp.Or(cmp.Compare(v.Time, o.Time), cmp.Compare(v.Node, o.Node))
}
