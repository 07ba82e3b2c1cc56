package adminapi

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"rollcall/api"
	"rollcall/internal/panics"
	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/internal/drain"
	"rollcall/server/internal/frontend/web"
)

const (
	drainWriters      = 32               // concurrent writes of one request, which Raft batches
	drainWriteTimeout = 20 * time.Second // for all of them
	longestDrain      = 365 * 24 * time.Hour
)

func drainRoutes() []route {
	return []route{
		call("POST", "instances/drain", access.WriteService, "Take instances out of traffic, and wait until no subscriber has them", drainInstances),
		call("DELETE", "instances/drain", access.WriteService, "End the drain of instances", undrainInstances),
	}
}

func drainInstances(q *request, query api.DrainQuery, _ none) (result api.DrainResult, err error) {
	began := time.Now()
	wait, settle, until, err := drainTimes(query)
	if err != nil {
		return result, err
	}
	if err := naming.CheckReason(query.Reason); err != nil {
		return result, err
	}
	targets, leftOut, err := q.drainTargets(query.DrainTarget)
	if err != nil {
		return result, err
	}
	if query.DryRun {
		wait, settle = 0, 0
	} else if err := q.writeDrains(targets, func(ctx context.Context, t drainTarget) error {
		// An instance that has just gone is not drained, but subscribers may still have it.
		_, err := q.Backend.Registry.Drain(ctx, t.service, t.key(), until, query.Reason)
		return err
	}); err != nil {
		return result, err
	}
	result.DrainChange = drainChange(targets, func(t drainTarget, i *api.InstanceName) { i.Gone = t.absent && until.IsZero() })
	result.LeftOut, result.DryRun, result.Redacted, result.Emptied = leftOut, query.DryRun, anyHidden(targets), q.emptiedBy(targets)
	result.Holders = q.awaitHolders(targets, wait, settle)
	result.TookMs = time.Since(began).Milliseconds()
	return result, nil
}

func undrainInstances(q *request, query api.DrainTarget, _ none) (change api.DrainChange, err error) {
	targets, leftOut, err := q.drainTargets(query)
	if err != nil {
		return change, err
	}
	redacted := anyHidden(targets)
	targets = slices.DeleteFunc(targets, func(t drainTarget) bool { return t.State != api.InstanceDrained })
	change = drainChange(targets, func(t drainTarget, i *api.InstanceName) {
		i.Disabled = !t.hidden && q.Backend.Registry.DisabledWithoutDrain(t.service, t.key())
	})
	change.LeftOut, change.DryRun, change.Redacted = leftOut, query.DryRun, redacted
	if !query.DryRun {
		err = q.writeDrains(targets, func(ctx context.Context, t drainTarget) error {
			_, err := q.Backend.Registry.Undrain(ctx, t.service, t.key())
			return err
		})
	}
	return change, err
}

// drainTimes reads the durations of a drain. until is zero without the parameter for.
func drainTimes(query api.DrainQuery) (wait, settle time.Duration, until time.Time, err error) {
	read := func(name, text string, least, most, def time.Duration) time.Duration {
		d, unreadable := time.ParseDuration(text)
		switch {
		case text == "":
			return def
		case unreadable != nil || d < least || d > most:
			err = invalid("send a duration with a unit, such as 30s or 2m", "%s is %q: it must be from %s to %s", name, web.Printable(text), least, most)
		}
		return d
	}
	wait = read("wait", query.Wait, 0, api.MaxDrainWait, api.DefaultDrainWait)
	settle = read("settle", query.Settle, 0, api.MaxDrainWait, 0)
	if lasts := read("for", query.For, time.Second, longestDrain, 0); lasts > 0 {
		until = time.Now().Add(lasts)
	}
	return wait, settle, until, err
}

// writeDrains calls write for each target, also if the caller disconnects. Afterwards this node has
// applied all writes.
func (q *request) writeDrains(targets []drainTarget, write func(context.Context, drainTarget) error) error {
	q.Audit()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(q.Context()), drainWriteTimeout)
	defer cancel()
	var written atomic.Int64
	writers, writing := panics.NewGroup(ctx, drainWriters)
	for _, t := range targets {
		writers.Go(func() error {
			err := write(writing, t)
			if err == nil {
				written.Add(1)
			}
			return err
		})
	}
	err := writers.Wait()
	if err == nil {
		err = q.Backend.Registry.AwaitConsistent(ctx)
	}
	if err != nil && written.Load() > 0 {
		return fmt.Errorf("at least %d of %d instances were changed, and the request can be repeated: %w", written.Load(), len(targets), err)
	}
	return err
}

// awaitHolders waits until no subscriber has a target, and then for settle.
func (q *request) awaitHolders(targets []drainTarget, wait, settle time.Duration) api.Holders {
	ctx, cancel := q.waitContext(wait + settle)
	defer cancel()
	instances := make([]drain.Target, len(targets))
	for n, t := range targets {
		instances[n] = drain.Target{Service: t.service, IP: t.IP, Port: t.Port, Cluster: t.Cluster}
	}
	var w drain.Wait
	h := q.Backend.Waiter.Await(ctx, &w, instances, wait)
	if settle > 0 {
		settled := time.After(settle)
		if !h.Complete {
			h = q.Backend.Waiter.Await(ctx, &w, instances, settle)
		}
		select {
		case <-settled:
			h = q.Backend.Waiter.Await(ctx, &w, instances, 0)
		case <-ctx.Done():
			h.Complete = false
		}
	}
	if anyHidden(targets) {
		h.Acknowledged, h.Holding, h.Polling, h.PollingMore, h.NextPoll = 0, 0, 0, false, time.Time{}
		hidden := func(s api.ServiceName) bool {
			return !q.showsService(s.ServiceKey())
		}
		h.Pending = slices.DeleteFunc(h.Pending, func(s api.Subscriber) bool { return hidden(s.ServiceName) })
		h.Pollers = slices.DeleteFunc(h.Pollers, func(p api.Poller) bool { return hidden(p.ServiceName) })
	}
	return h
}
