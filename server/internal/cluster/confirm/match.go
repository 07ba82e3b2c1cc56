package confirm

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// clockError is how far the times of two nodes may differ after [Nodes.Observe] has compared their clocks.
const clockError = 2 * time.Second

// stay is a receipt with its place in the life of its client.
type stay[R any] struct {
	Receipt[R]
	node      string
	previous  *stay[R] // of the same client; nil: it has none
	continued bool     // a later stay speaks for the client
}

// link finds the stays that belong to the same client. They have one Kind, and are sorted by their beginnings.
func link[R any](stays []*stay[R]) {
	linkIdentified(stays)
	// A client normally arrives just after it has left. Those pairs come first, so that a client that is alive does not
	// stand in for a lost twin.
	linkArrivals(stays, func(s *stay[R]) Moment { return s.Left })
	// A node can notice much later that a client has moved.
	linkArrivals(stays, func(s *stay[R]) Moment { return s.Heard })
}

// linkIdentified links the stays of the clients that identify themselves.
func linkIdentified[R any](stays []*stay[R]) {
	newest := make(map[Identity]*stay[R])
	for _, s := range stays {
		if s.Self == 0 {
			continue
		}
		earlier := newest[s.Self]
		s.previous = earlier
		switch {
		case earlier == nil:
			newest[s.Self] = s
		case !s.Roams: // the earlier connection has ended, even if its node has not noticed that
			earlier.continued = true
			newest[s.Self] = s
		case s.outlasts(earlier):
			earlier.continued = earlier.hasLeft()
			newest[s.Self] = s
		default:
			s.continued = true
		}
	}
}

func (s *stay[R]) outlasts(other *stay[R]) bool {
	if !s.hasLeft() {
		return true
	}
	return other.hasLeft() && s.Heard >= other.Heard
}

// linkArrivals lets each first stay of a client continue the latest departure that precedes it. end returns the time of
// a departure.
func linkArrivals[R any](stays []*stay[R], end func(*stay[R]) Moment) {
	var departed []*stay[R] // that nothing continues yet, sorted by their ends
	endedBy := func(at Moment) int {
		return sort.Search(len(departed), func(n int) bool { return end(departed[n]) > at })
	}
	for _, s := range stays {
		for n := endedBy(s.Joined.add(clockError)) - 1; n >= 0 && s.previous == nil; n-- {
			earlier := departed[n]
			switch {
			case earlier.Until < s.Joined: // it was given up, also for all later arrivals
			case s.mayFollow(earlier, end(earlier)):
				s.previous = earlier
				earlier.continued = true
			default:
				continue
			}
			departed = slices.Delete(departed, n, n+1)
		}
		if !s.replaceable() {
			continue
		}
		// Of several that have left at once, a confirmed one is continued first, so that the others stay pending.
		place := endedBy(end(s))
		if s.State != Confirmed {
			place = endedBy(end(s) - 1)
		}
		departed = slices.Insert(departed, place, s)
	}
}

// replaceable reports whether an arrival without the identity of this stay can continue it. For a client that
// identifies itself, that is a new process, and the old one must have ended. UDP gives no evidence of that.
func (s *stay[R]) replaceable() bool {
	if !s.hasLeft() || s.continued {
		return false
	}
	return s.Self == 0 || s.Closed || s.Roams
}

// mayFollow reports whether a stay can continue one that has ended at a time. A client can reach another node within a
// millisecond, which the clocks of two nodes cannot order. So two stays may overlap a little, unless they look like
// twins that have arrived together.
func (s *stay[R]) mayFollow(earlier *stay[R], ended Moment) bool {
	if ended <= s.Joined {
		return true
	}
	arrivedApart := s.Joined.sub(earlier.Joined) > clockError
	isFurther := s.State == Confirmed && earlier.State != Confirmed
	return s.node != earlier.node && (arrivedApart || isFurther)
}

// byKind groups stays, and sorts each group by their beginnings.
func byKind[R any](all []*stay[R]) map[Identity][]*stay[R] {
	slices.SortStableFunc(all, func(a, b *stay[R]) int { return cmp.Compare(a.Joined, b.Joined) })
	groups := make(map[Identity][]*stay[R])
	for _, s := range all {
		groups[s.Kind] = append(groups[s.Kind], s)
	}
	return groups
}
