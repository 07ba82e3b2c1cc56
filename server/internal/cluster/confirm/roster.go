package confirm

import "hash/fnv"

// Identity is equal for clients that cannot be told apart once they have reconnected.
type Identity uint64

// Identify returns the identity of a client with these properties.
func Identify(properties ...string) Identity {
	h := fnv.New64a()
	for _, p := range properties {
		_, _ = h.Write(append([]byte(p), 0)) // a hash has no error
	}
	return Identity(h.Sum64())
}

// Client is a client that has not confirmed. R describes it to users.
type Client[R any] struct {
	Node     string
	Identity Identity
	Row      R
	// Unique is set if no other client has this identity, although several nodes may count it as connected.
	Unique bool `json:",omitempty"`
}

// Roster remembers the clients that have to confirm, also when their nodes forget them. The zero value is empty.
//
// A client that reconnects gets a new id, and several clients can share an identity. So a lost client is back
// only when all are: when as many clients with its identity are connected as the wait has ever seen at once.
type Roster[R any] struct {
	Pending []Client[R] // as their nodes have last reported them
	Lost    []Client[R] // were pending when their nodes forgot them, and are not back
	Most    map[Identity]int
}

// Expect adds a client that has left before any round reported it as pending. twins are connected with its identity.
func (r *Roster[R]) Expect(c Client[R], twins int) {
	r.ExpectAmong(c, max(r.Most[c.Identity], twins)+1)
}

// ExpectAmong adds a client that has left, and may be back already. total clients have had its identity at once.
func (r *Roster[R]) ExpectAmong(c Client[R], total int) {
	if r.Most == nil {
		r.Most = make(map[Identity]int)
	}
	r.Lost, r.Most[c.Identity] = append(r.Lost, c), max(r.Most[c.Identity], total)
}

// Update records a round. pending are the clients that the nodes report as unconfirmed, and connected counts all
// of their clients. A client that is no longer pending has confirmed, unless its node has restarted or was
// removed, or dropped reports that it has left.
func (r *Roster[R]) Update(round Round, pending []Client[R], connected map[Identity]int, dropped func(R) bool) {
	most, unconfirmed := make(map[Identity]int), make(map[Identity]int)
	for _, c := range pending {
		unconfirmed[c.Identity]++
		most[c.Identity] = max(r.Most[c.Identity], connected[c.Identity], unconfirmed[c.Identity])
	}
	for _, c := range r.Pending {
		switch {
		case round.silent[c.Node]:
			pending, most[c.Identity] = append(pending, c), max(most[c.Identity], r.Most[c.Identity])
		case !round.remembers[c.Node] || dropped(c.Row):
			r.Lost = append(r.Lost, c)
		}
	}
	var lost []Client[R]
	absent := make(map[Identity]int)
	for _, c := range r.Lost {
		expected := r.Most[c.Identity]
		if c.Unique {
			expected = 1
		}
		if connected[c.Identity]+absent[c.Identity] < expected {
			absent[c.Identity]++
			lost, most[c.Identity] = append(lost, c), max(most[c.Identity], r.Most[c.Identity])
		}
	}
	r.Pending, r.Lost, r.Most = pending, lost, most
}
