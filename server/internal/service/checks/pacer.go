package checks

import (
	"context"
	"runtime"

	"golang.org/x/time/rate"
)

// Go has no priorities: a heartbeat of Raft waits for all goroutines that became runnable before it.
// During a garbage collection each of them also has to mark memory, so a thousand delay the heartbeat
// until the leader steps down. The types here keep their number small.

const (
	// burst is the number of goroutines that checks start or wake before others get their turn. A turn
	// lasts for as few as 61 goroutines, and a probe needs about five, so a larger burst builds a backlog.
	burst = 4
	// crowd is the number of probes in progress from which further ones are spaced.
	crowd = 256
)

// yieldAfter lets other goroutines run if step n of a loop completes a burst.
func yieldAfter(n int) {
	if n%burst == burst-1 {
		runtime.Gosched()
	}
}

// pacer makes probes share the processor with the rest of the node.
type pacer struct {
	turnCh chan struct{} // a lock; the waiters of a contended mutex become runnable in quick succession
	starts int
}

// wait returns when a probe may start. It takes no time on an idle node.
func (p *pacer) wait() {
	p.turnCh <- struct{}{}
	p.starts++
	yieldAfter(p.starts) // with the lock, so that all other probes wait too
	<-p.turnCh
}

// spacer spreads probes over time while many wait for an answer. Probes that start together time out
// together, and nothing can pace that.
type spacer struct {
	turnCh  chan struct{} // a lock, so that only one timer runs
	limiter *rate.Limiter
	running func() int // probes in progress
}

// newSpacer returns a spacer that allows the configured rate, and fills all slots within a second.
func newSpacer(cfg Config, running func() int) spacer {
	perSecond := max(cfg.Rate, cfg.InFlight)
	return spacer{make(chan struct{}, 1), rate.NewLimiter(rate.Limit(perSecond), max(1, perSecond/100)), running}
}

// wait returns when a probe may start, or false if that is after the end of ctx.
func (s *spacer) wait(ctx context.Context) bool {
	if s.running() < crowd {
		return true
	}
	if !acquire(ctx, s.turnCh) {
		return false
	}
	defer func() { <-s.turnCh }()
	return s.running() < crowd || s.limiter.Wait(ctx) == nil
}
