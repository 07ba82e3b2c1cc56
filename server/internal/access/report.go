package access

import (
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"rollcall/api"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// maxReport is the number of entries of a report. Those that come later are not in it.
const maxReport = 10_000

// report lists the callers that were refused, or would be if the node did not only observe.
type report struct {
	mu sync.Mutex
	by map[api.Refused]*span
}

// span is when and how often something happened.
type span struct {
	since, last time.Time
	count       int
}

func (r *report) add(user, reason string, a Attempt, served bool) {
	ip, _, _ := net.SplitHostPort(a.From)
	k := api.Refused{
		User: user, Address: ip, Agent: naming.Clip(a.Agent), Reason: reason, Permission: string(a.Permission), Service: a.about(), Served: served,
	}
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	x := r.by[k]
	if x == nil {
		if len(r.by) >= maxReport {
			return
		}
		if r.by == nil {
			r.by = make(map[api.Refused]*span)
		}
		x = &span{since: now}
		r.by[k] = x
	}
	x.last = now
	x.count++
}

// Report returns the refused callers since the start of this node, the last one first.
func (g *Guard) Report() []api.Refused {
	g.report.mu.Lock()
	defer g.report.mu.Unlock()
	out := make([]api.Refused, 0, len(g.report.by))
	for k, x := range g.report.by {
		k.Since, k.Last, k.Count = x.since, x.last, x.count
		out = append(out, k)
	}
	slices.SortFunc(out, func(a, b api.Refused) int {
		if c := b.Last.Compare(a.Last); c != 0 {
			return c
		}
		return strings.Compare(a.Address+a.Agent+a.Service, b.Address+b.Agent+b.Service)
	})
	return out
}

// newAuditLimit returns the limit of strangers in the audit log, which they must not fill.
func newAuditLimit() *rate.Limiter { return rate.NewLimiter(rate.Every(6*time.Second), 100) }

// audit writes a line to the audit log. about describes what the request concerns, and err is why it was
// refused or failed.
func (g *Guard) audit(request, user, from string, about any, err error, more ...any) {
	why, refused := Refused(err)
	if g.cfg.Audit == nil || refused && (!why.Known || why.Reason == ReasonUnbound) && !g.auditLimit.Allow() {
		return
	}
	result := "ok"
	if err != nil {
		result = err.Error()
	}
	fields := []any{"request", clipAudited(request), "caller", clipAudited(user), "from", from, "about", about, "result", clipAudited(result)}
	g.cfg.Audit.Info("audit", append(fields, more...)...)
}

// clipAudited shortens a text that is longer than any valid name or path.
func clipAudited(s string) string { return printable.Clip(s, 512) }
