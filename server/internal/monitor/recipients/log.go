package recipients

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
	"unique"

	"rollcall/consistency"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/quirks"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/history"
)

const (
	maxNotes = 100_000 // about 10 MB
	maxEnded = 20_000  // connections, and as many instances
)

// reader is a client that was sent recent versions.
type reader struct {
	address string
	http    bool
	notes   map[history.Version]time.Time
}

// closedSession is a connection that has ended.
type closedSession struct {
	callers.Session
	closed time.Time
}

// removal is an instance of a client of this node that is no longer listed.
type removal struct {
	consistency.Key
	at       time.Time
	vanished bool
}

// Log remembers the clients of this node that were sent a recent version, and those that have just ended. Safe for
// concurrent use.
type Log struct {
	node string

	mu       sync.Mutex
	readers  map[string]*reader // by idOf
	notes    int                // of all readers
	closed   []closedSession    // the oldest first, like removals
	removals []removal
}

// NewLog returns the log of a node.
func NewLog(node string) *Log { return &Log{node: node, readers: make(map[string]*reader)} }

// idOf returns the connection of a client. A client over HTTP has none, and is known by its description.
func idOf(c *gray.Client) string { return cmp.Or(c.ID, c.Address+" "+c.Agent) }

// Sent notes that a client has read a version of a configuration that has changed at a time.
func (l *Log) Sent(k naming.ServiceKey, number int64, changed time.Time, c gray.Client) {
	if time.Since(changed) > history.Window || c.App == copies.App || quirks.WrittenByDubbo(k) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.notes >= maxNotes {
		return
	}
	id := idOf(&c)
	if l.readers[id] == nil {
		l.readers[id] = &reader{
			address: naming.CanonicalHost(c.Address), http: c.ID == "", notes: make(map[history.Version]time.Time),
		}
	}
	if v, notes := (history.Version{Config: k, Number: number}), l.readers[id].notes; notes[v].IsZero() {
		notes[v] = time.Now()
		l.notes++
	}
}

// Closed notes the end of a connection.
func (l *Log) Closed(s callers.Session) {
	now := time.Now()
	var shared []unique.Handle[naming.ServiceKey] // a sixth of the size of the keys
	for _, svc := range s.Publishes() {
		shared = append(shared, unique.Make(svc))
	}
	publishes := func() (services []naming.ServiceKey) {
		for _, svc := range shared {
			services = append(services, svc.Value())
		}
		return services
	}
	// The other fields would keep the whole connection in memory.
	s = callers.Session{Client: s.Client, Since: s.Since, Publishes: publishes}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = append(l.closed[max(0, len(l.closed)-maxEnded+1):], closedSession{s, now})
}

// changed notes the instances that clients of this node have lost or deregistered.
func (l *Log) changed(c *consistency.Change, at time.Time) {
	if c.Before == nil || c.After != nil || c.Source != consistency.SourceLive || c.Version.Node != l.node || c.Before.IsCopy() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	r := removal{c.Key, at, c.Cause == consistency.CauseConnectionClosed}
	l.removals = append(l.removals[max(0, len(l.removals)-maxEnded+1):], r)
}

func (l *Log) expire(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = slices.DeleteFunc(l.closed, func(s closedSession) bool { return now.Sub(s.closed) > history.Window })
	l.removals = slices.DeleteFunc(l.removals, func(r removal) bool { return now.Sub(r.at) > history.Window })
	l.notes = 0
	maps.DeleteFunc(l.readers, func(_ string, r *reader) bool {
		compactmap.DeleteFunc(&r.notes, func(_ history.Version, sent time.Time) bool { return now.Sub(sent) > history.Window })
		l.notes += len(r.notes)
		return len(r.notes) == 0
	})
}

// addresses returns those of the readers and the ended publishers that a question asks for.
func (l *Log) addresses(q addressQuestion, services map[naming.ServiceKey]bool) (out []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	wanted, sampled := setOf(q.Versions), make(map[history.Version]int)
	for _, r := range l.readers {
		for v := range r.notes {
			if wanted[v] && sampled[v] < maxReaders {
				sampled[v]++
				out = append(out, r.address)
			}
		}
	}
	publishers := make(map[string]bool)
	for _, r := range l.removals {
		if services[r.Service] {
			publishers[r.Publisher] = true
		}
		if services[r.Service] && sendsHeartbeats(r.Key) {
			out = append(out, naming.CanonicalHost(r.Instance.IP))
		}
	}
	for _, s := range l.closed {
		if publishers[s.ID] {
			out = append(out, naming.CanonicalHost(s.IP))
		}
	}
	return out
}

// ended returns the closed connections and the removals, the oldest first. Outside some services, it has only the last
// removals of each publisher, which tell its process from others at its address. An agent that registers for
// a whole site has thousands of earlier ones.
func (l *Log) ended(services map[naming.ServiceKey]bool) (closed []closedSession, removals []removal) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := make(map[string]time.Time)
	for _, r := range l.removals {
		last[r.Publisher] = r.at
	}
	for _, r := range l.removals {
		if services[r.Service] || last[r.Publisher].Sub(r.at) <= startup {
			removals = append(removals, r)
		}
	}
	return slices.Clone(l.closed), removals
}

// versions returns those that were read at some addresses.
func (l *Log) versions(at map[string]bool) []history.Version {
	l.mu.Lock()
	defer l.mu.Unlock()
	read := make(map[history.Version]time.Time)
	for _, r := range l.readers {
		if at[r.address] {
			maps.Copy(read, r.notes)
		}
	}
	return slices.Collect(maps.Keys(read))
}

// sendsHeartbeats reports whether the publisher of an instance uses HTTP.
func sendsHeartbeats(k consistency.Key) bool { return k.Publisher == k.Instance.Address() }
