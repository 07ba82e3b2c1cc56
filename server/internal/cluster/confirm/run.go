package confirm

import (
	"context"
	"time"

	"rollcall/server/internal/cluster/fanout"
)

// RoundTime is enough for one more round.
const RoundTime = 2 * fanout.Timeout

// longestInterval is the time between the starts of two rounds, once a wait has lasted for a while.
const longestInterval = fanout.Timeout / 4

// Run calls round until it returns true, the timeout has passed or ctx ends, and at least once. round gets the
// time that is left; a node that hangs can delay the last one by its own timeout.
func Run(ctx context.Context, timeout time.Duration, round func(left time.Duration) (done bool)) {
	deadline := time.Now().Add(timeout)
	for interval := time.Millisecond; ; interval = min(2*interval, longestInterval) {
		next := time.Now().Add(interval)
		if round(max(0, time.Until(deadline))) || !time.Now().Before(deadline) || ctx.Err() != nil {
			return
		}
		pause := min(time.Until(next), time.Until(deadline))
		if pause <= 0 { // a timer that has expired already can crash the race detector in synctest (golang/go#78156)
			continue
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}
