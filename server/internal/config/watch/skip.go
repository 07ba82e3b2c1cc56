package watch

import (
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/naming"
)

// Clients repeat their lists for ever, so the log names a skipped listener once in skipInterval, and at
// most maxSkipsLogged of them.
const (
	skipInterval   = time.Minute
	maxSkipsLogged = 100
)

// skips counts the listeners that were skipped, and remembers which of them the log has named.
type skips struct {
	total prometheus.Counter

	mu     sync.Mutex
	since  time.Time
	logged map[naming.ServiceKey]bool
}

func newSkips() *skips {
	return &skips{total: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "rollcall_appconfig_skipped_total", Help: "Listeners that were skipped because no configuration can have their name.",
	})}
}

// add counts a listener, and reports whether the log should name it.
func (s *skips) add(k naming.ServiceKey) bool {
	s.total.Inc()
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.since) >= skipInterval {
		s.since, s.logged = time.Now(), make(map[naming.ServiceKey]bool)
	}
	if s.logged[k] || len(s.logged) >= maxSkipsLogged {
		return false
	}
	s.logged[k] = true
	return true
}

// Skip reports an invalid member of a client's list of listeners. The other members are served: the SDK
// puts the listeners of unrelated parts of an application into one list.
func (t *Table) Skip(k naming.ServiceKey, client string, why error) {
	clip := func(s string) string { return strings.Clone(naming.Clip(s)) } // without the request that it is part of
	k = naming.ServiceKey{Namespace: clip(k.Namespace), Group: clip(k.Group), Name: clip(k.Name)}
	if t.skips.add(k) {
		t.log.Warn("a client listens to an invalid name, and will never be notified of it", "dataId", k.Name, "group", k.Group, "namespace", k.Namespace, "client", client, "err", why)
	}
}
