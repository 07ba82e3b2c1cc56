package history

import (
	"slices"

	"rollcall/naming"
)

// minIndexed is the number of departures from which a service keeps its index between two counts.
const minIndexed = 32

// departureIndex has positions in [service.Departures], so that a change costs the same after any number of departures.
// Each list is ascending. It is discarded when departures are removed or expire, and built again by the next change.
type departureIndex struct {
	of        map[naming.InstanceKey]trail
	closedBy  map[naming.InstanceKey][]int // by the instance of [departure.replacement]
	open      []int                        // can also have some that were closed since
	lastCrash int                          // that ended alone; negative: none
}

// trail has the departures of one instance.
type trail struct {
	last     int
	absences []int // without a return; each open departure is one
	crashes  []int // that ended alone
}

// indexed returns the index of the departures.
func (s *service) indexed() *departureIndex {
	if s.index == nil {
		s.index = &departureIndex{of: make(map[naming.InstanceKey]trail), closedBy: make(map[naming.InstanceKey][]int), lastCrash: -1}
		for n := range s.Departures {
			s.index.add(n, &s.Departures[n])
		}
	}
	return s.index
}

// add notes the newest departure.
func (x *departureIndex) add(n int, d *departure) {
	t := x.of[d.Instance]
	t.last = n
	if d.Returned.IsZero() {
		t.absences = append(t.absences, n)
	}
	if d.endedAlone() {
		t.crashes, x.lastCrash = append(t.crashes, n), n
	}
	x.of[d.Instance] = t
	if d.Open {
		x.open = append(x.open, n)
	}
	if d.replacement != nil {
		x.closedBy[d.replacement.Instance] = append(x.closedBy[d.replacement.Instance], n)
	}
}

// takeAbsence removes the newest absence of an instance, and returns its position.
func (x *departureIndex) takeAbsence(k naming.InstanceKey) (n int, found bool) {
	t := x.of[k]
	if n, found = pop(&t.absences); found {
		x.of[k] = t
	}
	return n, found
}

// pop removes the last position of a list.
func pop(list *[]int) (n int, found bool) {
	if len(*list) == 0 {
		return 0, false
	}
	last := len(*list) - 1
	n, *list = (*list)[last], (*list)[:last]
	return n, true
}

// inserted returns an ascending list with a further position.
func inserted(list []int, n int) []int {
	at, _ := slices.BinarySearch(list, n)
	return slices.Insert(list, at, n)
}
