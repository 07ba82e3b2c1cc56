package drain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/registry"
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

	hosts           []string // see [Scope]
	ofProcess       bool     // see [Scope]
	hiddenLeft      bool     // an instance was left in traffic that the caller may not know of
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

func (i item) drained() bool { return i.State == api.InstanceDrained }

func (i item) name() api.InstanceName {
	return api.InstanceName{ServiceName: i.ServiceName, Address: i.Address, Cluster: i.Cluster}
}

// Options of a drain.
type Options struct {
	Limits
	Until  time.Time // the drain ends by itself; zero: it ends when the process starts again
	Reason string
	Force  bool // see [Scope].Forced
	DryRun bool // neither write nor wait
	Keep   bool // an earlier drain stays as it is
	Whole  bool // write nothing if callers need one of the instances
}

// Written is a drain whose callers have not been waited for.
type Written struct {
	plan    *Plan
	options Options
	guard   guard
	copies  []api.InstanceName
	leftOut []api.Obstacle // for the copies
}

// Drain takes the instances out of traffic, also if ctx ends. It leaves out copies, and the instances that callers
// need.
func (p *Plan) Drain(ctx context.Context, tx *consistency.Tx, o Options) (_ *Written, err error) {
	d := &Written{plan: p, options: o}
	if d.copies, d.leftOut, err = p.leaveOutCopies(ctx); err != nil {
		return nil, err
	}
	d.guard, err = p.writeDrains(ctx, tx, o)
	return d, err
}

// Await waits for the callers of the drained instances. The result is incomplete if ctx ends first, or if an instance
// was left out.
func (d *Written) Await(ctx context.Context) (result api.DrainResult, err error) {
	p, o := d.plan, d.options
	last, obstacles := p.leaveOutKept(d.guard)
	scope := Scope{
		Targets: p.targets(), Hosts: p.hosts, OfProcess: p.ofProcess, Forced: o.Force,
		LeftOut: append(obstacles, d.leftOut...),
	}
	result.Copies, result.Last = d.copies, last
	result.DrainChange = p.describe(p.items, o.DryRun, func(i item, name *api.InstanceName) {
		name.Gone, name.Kept = i.absent && o.Until.IsZero(), o.keeps(i)
	})
	result.Emptied = p.emptied()
	if len(p.items) == 0 {
		result.Holders = merge(nil).Holders
		result.Obstacles = scope.LeftOut
		return result, nil
	}
	if o.DryRun {
		o.Limits = Limits{}
	}
	w := Wait{Drain: &scope}
	result.Holders = p.drainer.Continue(ctx, &w, p.caller.Visible(), o.Limits)
	switch {
	case result.Redacted: // the state of the wait would show the subscribers
		p.redact(&result.Holders)
	case !o.DryRun:
		result.Continue, err = confirm.Encode(w)
	}
	return result, err
}

func (o Options) keeps(i item) bool { return o.Keep && i.drained() }

// writeDrains drains all items but those that its guard keeps. It chooses again if a spare leaves traffic meanwhile.
func (p *Plan) writeDrains(ctx context.Context, tx *consistency.Tx, o Options) (g guard, err error) {
	for {
		if !o.Force {
			g = p.newGuard(context.WithoutCancel(ctx))
		}
		if o.DryRun {
			return g, nil
		}
		if o.Whole && len(g.kept) > 0 {
			return g, p.refusal(g)
		}
		o.Whole = false // after the first writes, the result must list what has stayed in traffic
		items := slices.DeleteFunc(slices.Clone(p.items), func(i item) bool { return o.keeps(i) || g.keeps(i) })
		err = p.write(ctx, items, func(ctx context.Context, i item) error {
			// An instance that has just gone is not drained, but subscribers may still have it.
			options := registry.DrainOptions{Until: o.Until, Reason: o.Reason, Spare: g.spareOf(i)}
			_, err := p.drainer.registry.Drain(ctx, tx, i.service, i.key(), options)
			return err
		})
		if !errors.Is(err, registry.ErrNoSpare) {
			return g, err
		}
	}
}

func (p *Plan) instances() []api.Instance {
	all := make([]api.Instance, len(p.items))
	for n, i := range p.items {
		all[n] = *i.Instance
	}
	return all
}

func (p *Plan) targets() []Target {
	targets := make([]Target, len(p.items))
	for n, i := range p.items {
		targets[n] = Target{Service: i.service, IP: i.IP, Port: i.Port, Cluster: i.Cluster}
	}
	return targets
}

// write changes each item, also if ctx ends.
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
	if err != nil && written.Load() > 0 {
		return fmt.Errorf("at least %d of %d instances were changed, and the request can be repeated: %w", written.Load(), len(items), err)
	}
	return err
}

// describe lists the items that the caller may read or has named. complete sets the further fields of each.
func (p *Plan) describe(items []item, dryRun bool, complete func(item, *api.InstanceName)) api.DrainChange {
	change := api.DrainChange{
		Items: []api.InstanceName{}, LeftOut: p.leftOut, DryRun: dryRun, OtherNamespaces: p.otherNamespaces,
		Redacted: p.hiddenLeft || slices.ContainsFunc(p.items, func(i item) bool { return i.hidden }),
	}
	for _, i := range items {
		if i.hidden && !i.named {
			continue
		}
		name := i.name()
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
	h.Acknowledged = 0
	h.Holding = 0
	h.Caching = 0
	h.Polling = 0
	h.PollingMore = false
	h.NextPoll = time.Time{}
	h.Pending = slices.DeleteFunc(h.Pending, func(s api.Subscriber) bool { return !mayRead(p.caller, s.ServiceKey()) })
	h.Pollers = slices.DeleteFunc(h.Pollers, func(s api.Poller) bool { return !mayRead(p.caller, s.ServiceKey()) })
}
