package replica

import (
	"time"

	"rollcall/consistency"
)

// returnTime is what a client needs to come back once nodes admit it: its pause between two attempts to connect, and
// the timer that repeats its registrations.
const returnTime = 10 * time.Second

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
		end := consistency.Postpone(l.lostAt, c.now.Add(c.stoppedGrace()), consistency.LongestPostponement)
		l.deadline = later(l.deadline, end)
	}
}

// noteGrowth keeps the log of a silent origin for at least one more grace period. The origin has written since this
// node lost it, so it may have failed only now, and its clients may still be moving.
func (c *Core) noteGrowth(l *log) {
	if l.why == Silent {
		l.deadline = later(l.deadline, c.now.Add(c.stoppedGrace()))
	}
}

// noteJoin records that a peer is alive again, which is a new run of it or the same one. HTTP clients may have tried to
// send their heartbeats there meanwhile. absentSince is zero for a peer that this node had not known.
func (c *Core) noteJoin(newRun bool, absentSince time.Time) {
	longAbsence := !absentSince.IsZero() && c.now.Sub(absentSince) >= c.restartLimit()
	if newRun && !longAbsence {
		c.restartedAt = c.now
		return
	}
	c.returnedAt = c.now
}

// restartLimit is how long the expiry of an HTTP client can wait for nodes that keep restarting. It leaves a part of
// the grace period for the sync round that follows.
func (c *Core) restartLimit() time.Duration { return c.cfg.Grace * 9 / 10 }

// awaitedUntil returns until when the lost client of one of this node's entries gets more time to show up.
func (c *Core) awaitedUntil(w *wait) time.Time {
	until := consistency.Postpone(w.lost, c.overloadedAt.Add(returnTime), consistency.LongestPostponement)
	if !w.e.http() {
		return until
	}
	period := min(w.e.instance.BeatTimeout(), w.e.instance.DeleteTimeout())
	afterRestart := consistency.Postpone(w.lost, c.restartedAt.Add(period), c.restartLimit())
	afterReturn := consistency.Postpone(w.lost, c.returnedAt.Add(period), consistency.LongestPostponement)
	return later(until, later(afterRestart, afterReturn))
}

// mayHideHeartbeats reports whether the HTTP client of a wait may have sent its recent heartbeats to a lost origin,
// because that is partitioned or has only just stopped. They need less time to leave it than the slowest gRPC client.
func (c *Core) mayHideHeartbeats(l *log, w *wait) bool {
	if l.alive || l.ended != 0 || l.Node == c.own.Node {
		return false
	}
	if l.restored || l.why <= Silent {
		return true
	}
	until := l.provenAt.Add(c.cfg.Grace)
	// A node in a crash loop has a new run all the time, and each would hold the client for another grace period.
	if beganAfterLastHeartbeat := l.seenAt > w.e.touched; beganAfterLastHeartbeat {
		silence := l.provenAt.Sub(l.lostAt)
		until = consistency.Postpone(w.lost, until, c.restartLimit()+silence)
	}
	return c.now.Before(until)
}
