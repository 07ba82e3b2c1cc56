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
	// Whole is set for a drain of addresses without a service. It is complete only if they get no calls in any service.
	Whole bool `json:",omitempty"`
	// Guarded is set for a drain that is not forced. It is complete only while the callers have another instance.
	Guarded bool `json:",omitempty"`
	// LeftOut describes the selected instances that a drain has left in traffic.
	LeftOut []api.Obstacle `json:",omitempty"`
}

// Limits bound one request of a wait.
type Limits struct {
	Timeout    time.Duration
	Settle     *time.Duration // replaces the estimated time of the callers' caches; nil: none
	PlusCaches bool           // that time is added to Timeout
}

// await continues a wait until no caller uses the instances of a scope, and decides whether their processes are safe to
// stop. visible selects the services that the result may name.
func (d *Drainer) await(ctx context.Context, w *Wait, s Scope, l Limits, visible naming.Visibility) api.Holders {
	h, cache := d.awaitCallers(ctx, w, s.Targets, l)
	h.Obstacles = slices.Concat(s.LeftOut, d.callerObstacles(&h, s.Targets, visible))
	if cache != nil {
		h.Obstacles = append(h.Obstacles, message.Obstacle(cache, "repeat the command to wait for the rest"))
	}
	h.Complete = h.Complete && len(h.Obstacles) == 0
	h.Obstacles = slices.Concat(h.Obstacles, emptiedObstacles(&h, w, visible), d.addressObstacles(ctx, &h, s, visible))
	if s.Guarded && len(w.unserved) > 0 || s.Whole && len(h.OtherServices) > 0 {
		h.Complete = false
	}
	h.SafeToStop = h.Complete && len(h.Obstacles) == 0
	return h
}

// awaitCallers waits for the acknowledgements of subscribers, and then for their caches. cache describes those that have
// not expired.
func (d *Drainer) awaitCallers(ctx context.Context, w *Wait, targets []Target, l Limits) (h api.Holders, cache *api.Message) {
	for deadline := time.Now().Add(l.Timeout); ; {
		h = d.waiter.Await(ctx, w, targets, time.Until(deadline))
		if h.Holding+len(h.ListingNodes) > 0 {
			w.Caches = nil
		}
		if !h.Complete {
			return h, nil
		}
		// A later change of the service renews the list of each caller, so only the first estimate is used.
		if w.Caches == nil {
			w.Caches = d.estimateCaches(w.recent)
		}
		var left time.Duration
		if left, cache = w.Caches.left(l.Settle); left == 0 {
			return h, nil
		}
		h.Caching, h.CachingMs = w.Caches.SpringCallers, (left + time.Millisecond - 1).Milliseconds()
		if l.PlusCaches {
			deadline = deadline.Add(left)
		}
		if !time.Now().Before(deadline) {
			return h, cache
		}
		pause.For(ctx, min(left, time.Until(deadline)))
		if ctx.Err() != nil {
			h.UnknownNodes = append(h.UnknownNodes, confirm.Interrupted(d.waiter.node))
			return h, cache
		}
	}
}
