package access

import (
	"net"
	"sync"

	"rollcall/internal/problem"
)

// Refusals reports refused callers as one notice for each reason, so that strangers cannot fill
// the log. Safe for concurrent use.
type Refusals struct {
	log *problem.Reporter

	mu     sync.Mutex
	counts map[string]int // by reason, since the start
}

// NewRefusals returns the log of one front end.
func NewRefusals(log *problem.Reporter) *Refusals {
	return &Refusals{log: log, counts: make(map[string]int)}
}

// Add notes a refused caller. There must be few different reasons.
func (r *Refusals) Add(reason, from string) {
	r.mu.Lock()
	r.counts[reason]++
	count := r.counts[reason]
	r.mu.Unlock()
	if ip, port, _ := net.SplitHostPort(from); port == "0" { // a proxy has named no port
		from = ip
	}
	problem.CallersRefused.Seen(r.log, problem.Named(reason), nil, "reason", reason, "from", from, "count", count)
}
