package drain

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/request/panics"
)

const (
	maxWriters   = 32               // concurrent writes of one plan, which Raft batches
	writeTimeout = 20 * time.Second // for all of them
)

// Plan has the instances that [Drainer.Select] has found for one caller.
type Plan struct {
	drainer *Drainer
	caller  Permissions
	items   []item // ordered by service
	leftOut bool   // a further instance is in a service that the caller may only read

	hiddenCopy      bool     // a copy was left out that the caller may not know of
	otherNamespaces []string // see api.DrainChange
}

// item is an instance of a plan.
type item struct {
	service naming.ServiceKey
	*api.Instance
	absent bool // not registered now
	hidden bool // the caller may not read its service
	named  bool // the request has its service, IP address and port
}

func (i item) key() naming.InstanceKey {
	return naming.InstanceKey{Cluster: i.Cluster, IP: i.IP, Port: i.Port}
}

// Options of a drain.
type Options struct {
	Until  time.Time // the drain ends by itself; zero: it ends when the process starts again
	Reason string
	Wait   time.Duration // at most, until no subscriber has the instances
	Settle time.Duration // afterwards, for requests in flight
	DryRun bool          // neither write nor wait
	Keep   bool          // an earlier drain stays as it is
}

// Drain takes the instances out of traffic, and waits for their subscribers. The end of ctx ends only the wait, with
// an incomplete result. Copies are left out, which also makes it incomplete.
func (p *Plan) Drain(ctx context.Context, o Options) (api.DrainResult, error) {
	copies, err := p.leaveOutCopies(ctx)
	if err != nil {
		return api.DrainResult{}, err
	}
	kept := func(i item) bool { return o.Keep && i.State == api.InstanceDrained }
	if o.DryRun {
		o.Wait, o.Settle = 0, 0
	} else if err := p.write(ctx, slices.DeleteFunc(slices.Clone(p.items), kept), func(ctx context.Context, i item) error {
		// An instance that has just gone is not drained, but subscribers may still have it.
		_, err := p.drainer.registry.Drain(ctx, i.service, i.key(), o.Until, o.Reason)
		return err
	}); err != nil {
		return api.DrainResult{}, err
	}
	var result api.DrainResult
	result.DrainChange = p.describe(p.items, o.DryRun, func(i item, name *api.InstanceName) {
		name.Gone, name.Kept = i.absent && o.Until.IsZero(), kept(i)
	})
	result.Emptied = p.emptied()
	result.Holders = p.await(ctx, o.Wait, o.Settle)
	result.Copies, result.Complete = copies, result.Complete && len(copies) == 0 && !p.hiddenCopy
	if result.Redacted {
		p.redact(&result.Holders)
	}
	return result, nil
}

// Undrain ends the drain of those instances that have one.
func (p *Plan) Undrain(ctx context.Context, dryRun bool) (api.DrainChange, error) {
	registry := p.drainer.registry
	drained := slices.DeleteFunc(slices.Clone(p.items), func(i item) bool { return i.State != api.InstanceDrained })
	change := p.describe(drained, dryRun, func(i item, name *api.InstanceName) {
		name.Disabled = !i.hidden && registry.DisabledWithoutDrain(i.service, i.key())
	})
	if dryRun {
		return change, nil
	}
	return change, p.write(ctx, drained, func(ctx context.Context, i item) error {
		_, err := registry.Undrain(ctx, i.service, i.key())
		return err
	})
}

// write changes each item, also if ctx ends. Afterwards this node has applied all writes.
func (p *Plan) write(ctx context.Context, items []item, change func(context.Context, item) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	var written atomic.Int64
	writers, writing := panics.NewGroup(ctx, maxWriters)
	for _, i := range items {
		writers.Go(func() error {
			err := change(writing, i)
			if err == nil {
				written.Add(1)
			}
			return err
		})
	}
	err := writers.Wait()
	if err == nil {
		err = p.drainer.registry.AwaitConsistent(ctx)
	}
	if err != nil && written.Load() > 0 {
		return fmt.Errorf("at least %d of %d instances were changed, and the request can be repeated: %w", written.Load(), len(items), err)
	}
	return err
}

// await waits until no subscriber has an instance of the plan, and then for settle.
func (p *Plan) await(ctx context.Context, wait, settle time.Duration) api.Holders {
	instances := make([]Target, len(p.items))
	for n, i := range p.items {
		instances[n] = Target{Service: i.service, IP: i.IP, Port: i.Port, Cluster: i.Cluster}
	}
	var w Wait
	waiter := p.drainer.waiter
	h := waiter.Await(ctx, &w, instances, wait)
	if settle == 0 {
		return h
	}
	elapsed := time.After(settle)
	if !h.Complete {
		h = waiter.Await(ctx, &w, instances, settle)
	}
	select {
	case <-elapsed:
		return waiter.Await(ctx, &w, instances, 0)
	case <-ctx.Done():
		h.Complete = false
		return h
	}
}

// describe lists the items that the caller may read or has named. complete sets the further fields of each.
func (p *Plan) describe(items []item, dryRun bool, complete func(item, *api.InstanceName)) api.DrainChange {
	change := api.DrainChange{
		Items: []api.InstanceName{}, LeftOut: p.leftOut, DryRun: dryRun, OtherNamespaces: p.otherNamespaces,
		Redacted: p.hiddenCopy || slices.ContainsFunc(p.items, func(i item) bool { return i.hidden }),
	}
	for _, i := range items {
		if i.hidden && !i.named {
			continue
		}
		name := api.InstanceName{ServiceName: i.ServiceName, Address: i.Address, Cluster: i.Cluster}
		complete(i, &name)
		change.Items = append(change.Items, name)
	}
	change.Instances = len(change.Items)
	return change
}

// emptied returns the readable services that have no instance in traffic besides those of the plan.
func (p *Plan) emptied() (services []api.ServiceName) {
	drained := make(map[naming.InstanceKey]bool)
	for n, i := range p.items {
		drained[i.key()] = true
		if n+1 < len(p.items) && p.items[n+1].service == i.service {
			continue
		}
		if !i.hidden && p.drainer.noneInTraffic(i.service, drained) {
			services = append(services, i.ServiceName)
		}
		clear(drained)
	}
	return services
}

// redact removes the counts, and the clients of the services that the caller may not read.
func (p *Plan) redact(h *api.Holders) {
	h.Acknowledged, h.Holding, h.Polling, h.PollingMore, h.NextPoll = 0, 0, 0, false, time.Time{}
	h.Pending = slices.DeleteFunc(h.Pending, func(s api.Subscriber) bool { return !mayRead(p.caller, s.ServiceKey()) })
	h.Pollers = slices.DeleteFunc(h.Pollers, func(s api.Poller) bool { return !mayRead(p.caller, s.ServiceKey()) })
}
