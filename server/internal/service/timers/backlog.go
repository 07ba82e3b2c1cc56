package timers

import (
	"context"
	"time"

	"rollcall/consistency"
)

const (
	// backlogTime is how long the process must run after a pause to read the requests that were sent during it.
	backlogTime = 5 * tick
	// slowestResume is how long further stalls can keep the backlog of a pause open. Writes wait during that time, so
	// it must end on a machine that stays overloaded.
	slowestResume = 30 * time.Second
)

// suspension is a pause of the process, together with the stalls that followed before it had read its backlog.
type suspension struct {
	began   time.Time
	resumed time.Time // it first ran again
	ended   time.Time // it last ran again
}

// lastPause returns the last pause of the process; zero if it had none. It is right also before the goroutine of the
// wheel has noticed.
func (w *Wheel) lastPause() suspension {
	var last suspension
	if s := w.paused.Load(); s != nil {
		last = *s
	}
	sinceStart := time.Duration(w.due.Load())
	if sinceStart == 0 {
		return last
	}
	due := w.start.Add(sinceStart)
	now := time.Now()
	late := now.Sub(due)
	backlogWasOpen := due.Before(last.ended.Add(backlogTime))
	switch {
	case late > pause && backlogWasOpen && due.Before(last.resumed.Add(slowestResume)):
		// The requests of the earlier pause may still be unread, so they must keep its time.
		last.ended = now
	case late > pause:
		last = suspension{began: due, resumed: now, ended: now}
	case late > tick && backlogWasOpen:
		last.ended = later(last.ended, consistency.Postpone(last.resumed, now, slowestResume))
	default:
		return last
	}
	w.paused.Store(new(last))
	if late > longPause {
		w.resumed.Store(new(now))
	}
	return last
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Resumed returns when the process last continued after a long pause; zero if it had none.
func (w *Wheel) Resumed() time.Time {
	w.lastPause()
	if at := w.resumed.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// HasBacklog reports whether the process has just been paused, so that a request which it reads now may be old. A nil
// wheel has no backlog.
func (w *Wheel) HasBacklog() bool { return w != nil && time.Since(w.lastPause().ended) < backlogTime }

// AwaitBacklog waits until the process has read its backlog, and returns the arrival of a request from it. ctx must
// end when the client gives the request up. That client may have repeated it at another node long ago, and have sent
// later ones.
func (w *Wheel) AwaitBacklog(ctx context.Context) consistency.Arrival {
	last := w.lastPause()
	select {
	case <-ctx.Done():
	case <-time.After(time.Until(last.ended.Add(backlogTime))):
	}
	if ctx.Err() != nil {
		return consistency.Arrival{Received: last.began, Abandoned: true}
	}
	return consistency.Arrival{Received: time.Now()}
}
