package drain

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/system/pause"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
)

// Scope is what a wait is about.
type Scope struct {
	Targets []Target
	// Hosts are those that the caller wants to stop with all their ports.
	Hosts []string `json:",omitempty"`
	// OfProcess is set for a drain without a service, which has to cover all services of its processes.
	OfProcess bool `json:",omitempty"`
	// Forced accepts harm to the callers, and lost callers.
	Forced bool `json:",omitempty"`
	// LeftOut describes the selected instances that a drain has left in traffic.
	LeftOut []api.Obstacle `json:",omitempty"`
}

// Limits bound one request of a wait.
type Limits struct {
	Timeout    time.Duration
	Settle     *time.Duration // replaces the estimated time of the callers' caches; nil: none
	PlusCaches bool           // that time is added to Timeout
	PlusLost   bool           // and so is the time for which a lost caller is pending
}

// await continues a wait until no caller uses the instances of a scope, and decides whether their processes are safe to
// stop. visible selects the services that the result may name. It has no effect on the verdict.
func (d *Drainer) await(ctx context.Context, w *Wait, s Scope, l Limits, visible naming.Visibility) api.Holders {
	r, cache := d.awaitCallers(ctx, w, s, l)
	h := r.Holders
	h.Obstacles = slices.Concat(s.LeftOut, d.callerObstacles(&r, s, visible))
	if cache != nil {
		h.Obstacles = append(h.Obstacles, message.Obstacle(cache, "repeat the command to wait for the rest"))
	}
	unused := h.Allows()
	harms := d.harmObstacles(&h, r.groups, s, visible)
	elsewhere := d.processObstacles(ctx, &h, s, unused, visible)
	h.Obstacles = slices.Concat(h.Obstacles, harms, elsewhere)
	h.SafeToStop = len(h.Obstacles) == 0

	// Complete says less: that what was asked is done.
	switch {
	case w.Drain == nil:
		h.Complete = unused
	case s.OfProcess:
		h.Complete = h.Allows()
	default:
		h.Complete = unused && api.StopCheck{Obstacles: harms}.Allows()
	}
	return h
}

// awaitCallers waits for the confirmations of subscribers, and then for their caches. cache describes those that have
// not expired.
func (d *Drainer) awaitCallers(ctx context.Context, w *Wait, s Scope, l Limits) (r round, cache *api.Message) {
	deadline := time.Now().Add(l.Timeout)
	for plusLost := l.PlusLost; ; {
		r = d.waiter.await(ctx, w, s, time.Until(deadline))
		confirmed := r.confirmed(s.Forced)
		if !confirmed && plusLost && r.LostMs > 0 && ctx.Err() == nil {
			deadline = time.Now().Add(r.outcome.LostFor() + confirm.RoundTime)
			plusLost = false // a client that is lost again and again must not keep the request open
			continue
		}
		if !confirmed {
			if r.Holding+len(r.ListingNodes) > 0 { // a caller may still fill its cache with the old list
				w.Settling = nil
			}
			return r, nil
		}
		// A later change of the service renews the list of each caller, so only the first estimate is used.
		if w.Settling == nil {
			w.Settling = &settling{Since: time.Now(), Caches: r.caches}
		}
		left, cache := w.Settling.left(l.Settle)
		if left == 0 {
			return r, nil
		}
		r.Caching = w.Settling.Caches.SpringCallers
		r.CachingMs = roundUpToMs(left)
		if l.PlusCaches {
			deadline = deadline.Add(left)
		}
		if !time.Now().Before(deadline) {
			return r, cache
		}
		if !pause.For(ctx, min(left, time.Until(deadline))) {
			r.UnknownNodes = append(r.UnknownNodes, confirm.Interrupted(d.waiter.node))
			return r, cache
		}
	}
}
