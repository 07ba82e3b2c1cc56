package admission

import (
	"net"
	"time"
)

const (
	// overloadDelay is the wait from which clients may time out, and the node counts as overloaded.
	overloadDelay = time.Second
	// overloadMemory is how long it then counts as overloaded. That is enough for its peers to learn of it.
	overloadMemory = 3 * time.Second
	// maxSources limits the addresses that are counted.
	maxSources = 1024
)

// overload records whether clients wait for long, and where their work comes from.
type overload struct {
	until   time.Time
	total   int
	sources map[string]int // by IP address, since the overload began
}

func (o *overload) observe(now time.Time, wait time.Duration) {
	if wait < overloadDelay {
		return
	}
	if !now.Before(o.until) {
		o.total, o.sources = 0, make(map[string]int)
	}
	o.until = now.Add(overloadMemory)
}

func (o *overload) count(now time.Time, from string) {
	if !now.Before(o.until) || from == "" {
		return
	}
	o.total++
	if ip, _, _ := net.SplitHostPort(from); o.sources[ip] > 0 || len(o.sources) < maxSources {
		o.sources[ip]++
	}
}

// Overloaded reports whether clients have just had to wait so long that some may have timed out.
func (q *Queue) Overloaded() bool { return q.OverloadedSince(time.Now()) }

// OverloadedSince reports whether the node has been overloaded at any moment since t.
func (q *Queue) OverloadedSince(t time.Time) bool {
	if q == nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return t.Before(q.overload.until)
}

// MainSource returns the IP address that has sent more than half of the work of the last overload, or "".
func (q *Queue) MainSource() string {
	q.mu.Lock()
	defer q.mu.Unlock()
	for ip, count := range q.overload.sources {
		if count > q.overload.total/2 {
			return ip
		}
	}
	return ""
}
