package consistency

import "time"

// LongestPostponement is how long the expiry of a client can wait for a node that is overloaded, has been paused, or
// has returned from a partition.
const LongestPostponement = 3 * time.Minute

// Postpone returns the time until which something waits that was due, and that an event puts off: the time that the
// event asks for, but at most a limit after it was due.
//
// Every extension of a timeout goes through this function. Due must not move with the events, or a node that keeps
// restarting would extend the timeout for ever. For a client, it follows from the last sign of life.
func Postpone(due, until time.Time, limit time.Duration) time.Time {
	if latest := due.Add(limit); until.After(latest) {
		return latest
	}
	return until
}
