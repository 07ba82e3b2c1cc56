package replica

import (
	"cmp"
	"time"
)

const (
	// longestPostponement limits the time for which overloaded nodes keep the instance of a lost client.
	longestPostponement = 3 * time.Minute
	// returnTime is what a client needs to come back once nodes admit it: its pause between two attempts to connect, and
	// the timer that repeats its registrations.
	returnTime = 10 * time.Second
)

// noteOverload records that this node or a peer makes clients wait, and restarts the grace periods of dead origins.
func (c *Core) noteOverload() {
	c.overloadedAt = c.now
	for _, l := range c.ordered {
		if !l.alive && c.now.Before(l.deadline) {
			l.deadline = later(l.deadline, c.afterOverload(l.lostAt, cmp.Or(c.cfg.StoppedGrace, c.cfg.Grace)))
		}
	}
}

// afterOverload returns the end of a period that begins with the end of the last overload, for a client that was lost
// at a time.
func (c *Core) afterOverload(lost time.Time, period time.Duration) time.Time {
	end, latest := c.overloadedAt.Add(period), lost.Add(longestPostponement)
	if end.After(latest) {
		return latest
	}
	return end
}
