package lifecycle

import "rollcall/naming"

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
	// A client that has not registered on this connection means what it has registered before the opening.
	opened := min(r.Opened, r.stamp())
	s := r.statement(all, max(opened, r.Previous.Ends))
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

// stamp returns the time of the request, which is later than the previous statement even if the clock is not.
func (r Request) stamp() naming.Stamp { return max(r.Time, r.Previous.Time+1) }

// statement returns the next statement about the publisher. since applies to a connection that is not registered.
func (r Request) statement(all []Entry, since naming.Stamp) Statement {
	s := Statement{Kind: r.Kind, Time: r.stamp(), Heard: r.stamp(), Since: since, Ends: r.Previous.Ends}
	switch {
	case r.Kind == Heartbeat:
		s.Since = s.Time
	case r.Registered:
		// An open connection is one process, so its life goes on.
		s.Since = r.Previous.Since
		s.Life = r.Previous.Life
		s.Heard = max(s.Heard, r.Previous.Heard) // the request may have waited while the client answered
		return s
	}
	s.Life = Inherit(s, r.Opened, all)
	return s
}
