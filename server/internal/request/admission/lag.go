package admission

import "time"

// lagMemory is the time within which a long round fades to nothing.
const lagMemory = 10 * time.Second

// lag follows the duration of rounds.
type lag struct {
	began  time.Time // the present round; zero: there is none
	peak   time.Duration
	peakAt time.Time
}

func (l *lag) begin(now time.Time) { l.began = now }

func (l *lag) end(now time.Time) (took time.Duration) {
	took = now.Sub(l.began)
	if took > l.faded(now) {
		l.peak, l.peakAt = took, now
	}
	l.began = time.Time{}
	return took
}

func (l *lag) faded(now time.Time) time.Duration {
	return time.Duration(float64(l.peak) * max(0, 1-now.Sub(l.peakAt).Seconds()/lagMemory.Seconds()))
}

// Lag returns how long the process has recently taken to notice a message. It is measured only while clients cause work.
func (q *Queue) Lag() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	if q.lag.began.IsZero() {
		return q.lag.faded(now)
	}
	return max(q.lag.faded(now), now.Sub(q.lag.began))
}
