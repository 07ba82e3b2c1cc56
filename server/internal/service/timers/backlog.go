package timers

import (
	"context"
	"time"

	"rollcall/consistency"
)

// backlogTime is how long after a pause the process may read requests that were sent during it.
const backlogTime = 5 * tick

// suspension is a pause of the process.
type suspension struct{ began, ended time.Time }

// lastPause returns the last pause of the process; zero if it had none. It is right also before the goroutine of the
// wheel has noticed.
func (w *Wheel) lastPause() suspension {
	if due := time.Duration(w.due.Load()); due != 0 && time.Since(w.start)-due > pause {
		s := &suspension{w.start.Add(due), time.Now()}
		w.paused.Store(s)
		if s.ended.Sub(s.began) > longPause {
			w.resumed.Store(&s.ended)
		}
	}
	if s := w.paused.Load(); s != nil {
		return *s
	}
	return suspension{}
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
