package replica

import (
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
		c.restartGrace(l)
	}
}

// restartGrace lets the grace period of a dead origin begin again, unless it is over.
func (c *Core) restartGrace(l *log) {
	if !l.alive && c.now.Before(l.deadline) {
		l.deadline = later(l.deadline, postpone(l.lostAt, c.now.Add(c.stoppedGrace())))
	}
}

// noteGrowth keeps the log of a silent origin for at least one more grace period. The origin has written since this
// node lost it, so it may have failed only now, and its clients may still be moving.
func (c *Core) noteGrowth(l *log) {
	if l.why == Silent {
		l.deadline = later(l.deadline, c.now.Add(c.stoppedGrace()))
	}
}

// postpone limits the time until which a lost client is awaited.
func postpone(lost, until time.Time) time.Time {
	if latest := lost.Add(longestPostponement); until.After(latest) {
		return latest
	}
	return until
}
