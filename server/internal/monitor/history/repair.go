package history

import (
	"slices"
	"time"
)

// leastProof is how long instances must at least run after a repair.
const leastProof = 10 * time.Second

// isRepairedLocked reports whether a publication has ended the restarts of a service. It must have replaced a version
// after which instances departed. All of them must be back, and have run twice as long as any did with that version.
func (t *Tracker) isRepairedLocked(s *service, now time.Time) bool {
	broken, repaired := t.lastRepairLocked(s)
	if repaired.IsZero() {
		return false
	}
	steadySince := repaired
	longestRun := leastProof / 2
	for _, all := range s.byInstance() {
		started := broken
		for _, d := range all {
			if d.At.Before(broken) {
				continue
			}
			if d.Open || started.After(repaired) { // it is still missing, or has failed with the repair too
				return false
			}
			longestRun = max(longestRun, d.At.Sub(started))
			started = latest(started, d.Returned) // Returned is zero if another instance has replaced it
			steadySince = latest(steadySince, d.At, d.Returned)
		}
	}
	return now.Sub(steadySince) > 2*longestRun
}

// lastRepairLocked returns the times of the last version that was replaced after departures, and of its successor.
// They are zero if there is none.
func (t *Tracker) lastRepairLocked(s *service) (broken, repaired time.Time) {
	for _, p := range s.received {
		next := t.publications[Version{p.Version.Config, p.Version.Number + 1}]
		if next != nil && next.Time.After(repaired) && s.departedAfter(p) {
			broken = p.Time
			repaired = next.Time
		}
	}
	return broken, repaired
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
