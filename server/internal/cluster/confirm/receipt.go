package confirm

import (
	"hash/fnv"
	"time"

	"rollcall/push"
)

// Identity is a hash of the properties of a client.
type Identity uint64

// Identify returns the identity of a client with these properties.
func Identify(properties ...string) Identity {
	h := fnv.New64a()
	for _, p := range properties {
		_, _ = h.Write(append([]byte(p), 0)) // a hash has no error
	}
	return Identity(h.Sum64())
}

// Moment is a time in Unix microseconds. An answer can have 100,000 receipts, and a [time.Time] is slow to encode.
type Moment int64

// MomentOf converts a time.
func MomentOf(t time.Time) Moment { return Moment(t.UnixMicro()) }

func (m Moment) add(d time.Duration) Moment { return m + Moment(d.Microseconds()) }

func (m Moment) sub(earlier Moment) time.Duration {
	return time.Duration(m-earlier) * time.Microsecond
}

// State says whether a client has the change of a wait.
type State uint8

// The states of a [Receipt].
const (
	Unconfirmed State = iota
	Confirmed
	// Arriving is a client that has got only the new state from this node, and has not confirmed it. It matters only if
	// it may have the old state from an earlier connection. Otherwise a stream of new clients would keep a wait open.
	Arriving
)

// Receipt describes the stay of a client at a node: one subscription or listener of one connection, or one long poll.
// R describes the client to users.
type Receipt[R any] struct {
	// Kind is equal for clients that use the same subject from the same address, application, SDK and role.
	Kind Identity `json:"k"`
	// Self is equal for the receipts of one client, and of no other. It is 0 if the client does not identify itself.
	Self Identity `json:"i,omitempty"`
	// Roams is set for a client that uses several nodes at once, as a UDP subscriber does.
	Roams bool  `json:"m,omitempty"`
	State State `json:"s,omitempty"`

	// Joined is when it began to subscribe or listen. The other times are 0 until it leaves; see [push.Absence].
	Joined Moment `json:"j"`
	Heard  Moment `json:"h,omitempty"`
	Left   Moment `json:"l,omitempty"`
	Until  Moment `json:"u,omitempty"`
	Closed bool   `json:"c,omitempty"`
	// Once is set if the node does not repeat the receipt, as one of 0.7.0 does for a subscriber that has left.
	Once bool `json:"-"`

	Row *R `json:"r,omitempty"` // nil if no result has to name the client
}

// Leave records the absence of the client.
func (r *Receipt[R]) Leave(a push.Absence) {
	r.Heard = MomentOf(a.Heard)
	r.Left = MomentOf(a.Left)
	r.Until = MomentOf(a.Until)
	r.Closed = a.Closed
}

// Remaining returns the time until a client that has left is given up. It is not positive after that.
func (r *Receipt[R]) Remaining() time.Duration { return r.Until.sub(MomentOf(time.Now())) }

func (r *Receipt[R]) hasLeft() bool { return r.Left != 0 }

// shift moves the times to another clock.
func (r *Receipt[R]) shift(by time.Duration) {
	r.Joined = r.Joined.add(by)
	if r.hasLeft() {
		r.Heard = r.Heard.add(by)
		r.Left = r.Left.add(by)
		r.Until = r.Until.add(by)
	}
}
