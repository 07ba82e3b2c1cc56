package checks

import "time"

// instant is a time of the monotonic clock. It takes a third of the memory of a [time.Time], and
// each target has several. The zero value is long ago.
type instant time.Duration

var epoch = time.Now().Add(-100 * 365 * 24 * time.Hour) //nolint:gochecknoglobals // never changes

func instantOf(t time.Time) instant { return instant(t.Sub(epoch)) }

func (i instant) time() time.Time { return epoch.Add(time.Duration(i)) }

// present returns the present instant.
func present() instant { return instant(time.Since(epoch)) }

func (i instant) add(d time.Duration) instant { return i + instant(d) }

func (i instant) sub(o instant) time.Duration { return time.Duration(i - o) }
