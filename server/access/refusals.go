package access

import (
	"log/slog"
	"net"
	"sync"
	"time"
)

// Refusals logs refused callers, one line a minute for each reason, so that strangers cannot fill
// the log. Safe for concurrent use.
type Refusals struct {
	log *slog.Logger
	mu  sync.Mutex
	by  map[string]*refusal
}

type refusal struct {
	count  int // since the last line
	logged time.Time
}

// NewRefusals returns the log of one front end.
func NewRefusals(log *slog.Logger) *Refusals {
	return &Refusals{log: log, by: make(map[string]*refusal)}
}

// Add notes a refused caller. There must be few different reasons.
func (r *Refusals) Add(reason, from string) {
	if count := r.due(reason); count > 0 {
		if ip, port, _ := net.SplitHostPort(from); port == "0" { // a proxy has named no port
			from = ip
		}
		r.log.Warn("refused", "reason", reason, "from", from, "count", count)
	}
}

// due returns how many callers a new line has to report; 0: it is too early for one.
func (r *Refusals) due(reason string) (count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	x := r.by[reason]
	if x == nil {
		x = new(refusal)
		r.by[reason] = x
	}
	if x.count++; time.Since(x.logged) < time.Minute {
		return 0
	}
	count, x.count, x.logged = x.count, 0, time.Now()
	return count
}
