package history

import (
	"slices"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// legacyCrashes has the crashes of a service in a history of release 0.5.0.
type legacyCrashes struct {
	Recent    habit
	Addresses map[naming.InstanceKey]*struct {
		Last, Restarting, Arrived time.Time
		Before                    habit
		Away, Vacant              bool
		Returns                   []time.Time // earlier crashes
	}
}

// convert turns the crashes of release 0.5.0 into departures.
func (s *service) convert() {
	if s.Ends == nil {
		return
	}
	for k, a := range s.Ends.Addresses {
		times := slices.DeleteFunc(slices.Concat([]time.Time{a.Restarting}, a.Returns, []time.Time{a.Last}), time.Time.IsZero)
		for _, at := range slices.CompactFunc(times, time.Time.Equal) {
			d := departure{Instance: k, At: at, Cause: consistency.CauseConnectionClosed, Habit: a.Before, Loop: a.Restarting}
			if a.Away && at.Equal(a.Last) {
				d.Open = a.Vacant
			} else {
				d.Returned = a.Arrived
			}
			s.Departures = append(s.Departures, d)
		}
	}
	slices.SortFunc(s.Departures, func(a, b departure) int { return a.At.Compare(b.At) })
	s.Habit, s.Ends = s.Ends.Recent, nil
}
