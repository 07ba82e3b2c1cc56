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

// otherProtocol reports whether one kind is gRPC and the other HTTP, so that they belong to different processes.
func (k Kind) otherProtocol(o Kind) bool { return k != o && k.sameLayer(o) }

// sameLayer reports whether clients see the instances of two kinds with equal priority.
func (k Kind) sameLayer(o Kind) bool {
	bothOwn := k.own() && o.own()
	return k == o || bothOwn
}

// Statement is what a node says about one publisher of an address. A removal that the client did not request keeps
// the stamps, so whatever the client has said later at another node prevails.
//
// The rules rely on two facts: a statement about a client has Time and Since, and its Since is never after Heard.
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
	Checked  bool // the cluster had a health check at the registration
	Starting bool // the process has not passed that check yet; see "Starting" in the package comment
}

// deregistered reports whether the statement is a deregistration that has ended a life.
func (s Statement) deregistered() bool { return s.Life.Left == s.Time }

func (s Statement) hasLife() bool { return s.Life.Born != 0 }

// overlap is how long a client that moves may keep answering on its previous connection.
const overlap = time.Second

// Disconnected returns the statement of a connection that has just ended. Its last answer does not count, because it
// would make a client that has moved look like two processes.
func (s Statement) Disconnected(now, returnBy naming.Stamp) Statement {
	trusted := min(s.Heard, now.Add(-overlap))
	s.Heard = max(s.Time, trusted)
	s.ReturnBy = returnBy
	return s
}
