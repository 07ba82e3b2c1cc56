package lifecycle

import (
	"time"

	"rollcall/naming"
)

// Kind is the kind of a publisher. Only entries of one kind cover each other. Nodes exchange the numbers.
type Kind uint8

// The kinds.
const (
	Connection Kind = iota // a gRPC client
	Heartbeat              // an HTTP client
	Copy                   // the connection of a link, which repeats the list of another registry
	Probe                  // no client, but the result of a node's probes; it is never listed
)

// own reports whether the instance is registered in this cluster.
func (k Kind) own() bool { return k == Connection || k == Heartbeat }

// sameLayer reports whether clients see the instances of two kinds with equal priority.
func (k Kind) sameLayer(o Kind) bool { return k == o || k.own() && o.own() }

// Statement is what a node says about one publisher of an address. A removal that the client did not request keeps
// the stamps, so whatever the client has said later at another node prevails.
type Statement struct {
	Time  naming.Stamp // the last registration or deregistration, which decides the content that is shown
	Heard naming.Stamp // the client was alive then; never before Time
	// Since is the first registration of a connection after its last deregistration, or the opening of a connection
	// that deregisters without one. For an HTTP client it equals Time.
	Since naming.Stamp
	// Ends is what Since was at the last deregistration. It outlasts the next registration, because a replica may
	// receive only that.
	Ends naming.Stamp
	// ReturnBy is set if the client has closed its connection. One that is opened later belongs to another process.
	ReturnBy naming.Stamp
	Life     naming.Life
	Kind     Kind
	Adopted  bool // the node has taken over the timer of an HTTP client, and has had no heartbeat yet
}

// Request is a registration or a deregistration.
type Request struct {
	Kind   Kind
	Time   naming.Stamp // when a node first received it
	Opened naming.Stamp // when its connection was opened; Time if it has none
	// Previous is the node's last statement about the publisher; zero if there is none. Registered says whether that
	// is a registration.
	Previous   Statement
	Registered bool
}

// Late reports whether an HTTP request was overtaken by a later one, and must be ignored. The requests of a
// connection always take effect in the order in which they are served.
func (r Request) Late() bool { return r.Kind == Heartbeat && r.Time <= r.Previous.Time }

// Register returns the statement for a registration. all are the entries of the address.
func (r Request) Register(all []Entry) Statement { return r.statement(all, r.stamp()) }

// Withdraw returns the statement for an instance that its publisher no longer lists.
func (r Request) Withdraw(all []Entry) Statement {
	s := r.statement(all, max(min(r.Opened, r.stamp()), r.Previous.Ends))
	s.Ends = s.Since
	return s
}

// Deregister is Withdraw for an explicit request, which also ends the life of an own instance. The instance of a
// copy may be moving here, so its life goes on.
func (r Request) Deregister(all []Entry) Statement {
	s := r.Withdraw(all)
	if r.Kind.own() {
		s.Life.Left = s.Time
	}
	return s
}

func (r Request) stamp() naming.Stamp { return max(r.Time, r.Previous.Time+1) }

// statement returns the next statement about the publisher. since applies to a connection that is not registered.
func (r Request) statement(all []Entry, since naming.Stamp) Statement {
	s := Statement{Kind: r.Kind, Time: r.stamp(), Heard: r.stamp(), Since: since, Ends: r.Previous.Ends}
	switch {
	case r.Kind == Heartbeat:
		s.Since = s.Time
	case r.Registered:
		s.Since, s.Life, s.Heard = r.Previous.Since, r.Previous.Life, max(s.Heard, r.Previous.Heard)
		return s
	}
	s.Life = Inherit(s, r.Opened, all)
	return s
}

// overlap is how long a client that moves may keep answering on its previous connection.
const overlap = time.Second

// Disconnected returns the statement of a connection that has just ended. Its last answer does not count, because it
// would make a client that has moved look like two processes.
func (s Statement) Disconnected(now, returnBy naming.Stamp) Statement {
	s.Heard, s.ReturnBy = max(s.Time, min(s.Heard, now.Add(-overlap))), returnBy
	return s
}
