package drain

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/panics"
)

// Undrain ends the drain of those instances that have one.
func (p *Plan) Undrain(ctx context.Context, tx *consistency.Tx, dryRun bool) (api.DrainChange, error) {
	registry := p.drainer.registry
	drained := slices.DeleteFunc(slices.Clone(p.items), func(i item) bool { return !i.drained() })
	change := p.describe(drained, dryRun, func(i item, name *api.InstanceName) {
		name.Disabled = !i.hidden && registry.DisabledWithoutDrain(i.service, i.key())
	})
	if dryRun {
		return change, nil
	}
	return change, p.write(ctx, drained, func(ctx context.Context, i item) error {
		_, err := registry.Undrain(ctx, tx, i.service, i.key())
		return err
	})
}

// comeback is a wait for instances to return to traffic.
type comeback struct {
	drainer   *Drainer
	caller    Permissions
	selection Selection
	began     time.Time
	listed    time.Time // since then all nodes have had them in traffic; zero: they have not
	result    api.UndrainResult
}

// UndrainAndWait waits until the selected instances are registered and run, ends their drains, and waits until their
// subscribers have them in traffic. After the timeout the result says what is missing.
//
// A stopped process stays registered for a while. Its drain must not end before its successor runs.
func (d *Drainer) UndrainAndWait(ctx context.Context, caller Permissions, s Selection, timeout time.Duration) (_ api.UndrainResult, err error) {
	c := comeback{drainer: d, caller: caller, selection: s, began: time.Now()}
	c.result.Items = []api.InstanceName{}
	confirm.Run(ctx, timeout, func(time.Duration) bool {
		c.result.Obstacles, err = c.round(ctx)
		return err != nil || len(c.result.Obstacles) == 0
	})
	c.result.Complete = len(c.result.Obstacles) == 0
	return c.result, err
}

// round ends the drains of the instances that run, and returns what is still missing.
func (c *comeback) round(ctx context.Context) (obstacles []api.Obstacle, err error) {
	note := func(text *api.Message) {
		obstacles = append(obstacles, message.Obstacle(text, "check that the process runs, and registers this address"))
	}
	plan, err := c.drainer.find(ctx, c.caller, c.selection)
	if errors.Is(err, ErrNoService) {
		plan = new(Plan)
	} else if err != nil {
		return nil, err
	}
	if names, missing := plan.leaveOutAbsent(c.selection); missing {
		note(message.New("back.unregistered", "instances", names))
	}
	if silent := plan.leaveOutSilent(ctx, c.began); len(silent) > 0 {
		note(message.New("back.silent", "instances", instanceList(silent)))
	}
	if slices.ContainsFunc(plan.items, item.drained) {
		var change api.DrainChange
		err := c.drainer.registry.Decide(ctx, c.selection.Scope(), func(tx *consistency.Tx) (err error) {
			change, err = plan.Undrain(ctx, tx, false)
			return err
		})
		if err != nil {
			return nil, err
		}
		c.result.DrainChange = c.result.Join(change)
		return c.round(ctx)
	}
	if len(obstacles) > 0 {
		return obstacles, nil
	}
	return c.awaitTraffic(ctx, plan), nil
}

// leaveOutAbsent removes the instances that are not registered. missing is set if one of them is still drained, or if an
// address has no other.
func (p *Plan) leaveOutAbsent(s Selection) (names string, missing bool) {
	drained := slices.DeleteFunc(slices.Clone(p.items), func(i item) bool { return !i.absent || !i.drained() })
	p.items = slices.DeleteFunc(p.items, func(i item) bool { return i.absent })
	var unmatched []string
	for _, a := range s.Filter.Unmatched(p.instances()) {
		unmatched = append(unmatched, a.String())
	}
	if len(unmatched) > 0 {
		return shortList(unmatched), true
	}
	return instanceList(drained), len(drained) > 0 || len(p.items) == 0
}

// leaveOutSilent removes and returns the drained instances whose processes have not shown since a time that they run.
func (p *Plan) leaveOutSilent(ctx context.Context, since time.Time) (silent []item) {
	running := make([]bool, len(p.items))
	questions, _ := panics.NewGroup(ctx, maxWriters)
	for n, i := range p.items {
		questions.Go(func() error {
			running[n] = !i.drained() || p.drainer.instances.Runs(ctx, i.service, *i.Instance, since)
			return nil
		})
	}
	_ = questions.Wait()
	all := p.items
	p.items = nil
	for n, i := range all {
		if running[n] {
			p.items = append(p.items, i)
		} else {
			silent = append(silent, i)
		}
	}
	return silent
}

// awaitTraffic asks all nodes once whether their subscribers have the instances of a plan in traffic.
func (c *comeback) awaitTraffic(ctx context.Context, p *Plan) (all []api.Obstacle) {
	if out := slices.DeleteFunc(slices.Clone(p.items), func(i item) bool { return i.InTraffic }); len(out) > 0 {
		c.listed = time.Time{}
		return []api.Obstacle{message.Obstacle(message.New("back.out", "instances", instanceList(out)), "rollcall explain shows why")}
	}
	q := trafficRequest{Targets: p.targets(), Index: c.drainer.waiter.log.AppliedIndex()}
	if !c.listed.IsZero() {
		q.ListedFor = time.Since(c.listed)
	}
	answers, failures := c.drainer.waiter.askTraffic.Gather(ctx, fanout.Timeout, q)
	var lacking []string
	pending := 0
	for _, a := range answers {
		if pending += a.Value.Pending; a.Value.Lacking {
			lacking = append(lacking, a.Node)
		}
	}
	switch {
	case len(failures) > 0:
		text := message.New("stop.silent", "nodes", fanout.Names(failures), "detail", failures[0].Err.Error())
		return []api.Obstacle{message.Obstacle(text, "start or remove a node that is down: see rollcall node list")}
	case len(lacking) > 0:
		c.listed = time.Time{}
		return []api.Obstacle{message.Obstacle(message.New("back.lacking-nodes", "nodes", lacking), repeat)}
	case pending > 0:
		c.listed = cmp.Or(c.listed, time.Now())
		return []api.Obstacle{message.Obstacle(message.New("stop.pending", "count", ""), "rollcall subscribers shows them")}
	}
	return nil
}

// instanceList names the first of the items that the caller may know of.
func instanceList(items []item) string {
	var names []string
	for _, i := range items {
		if !i.hidden || i.named {
			names = append(names, hint.ServiceText(i.service)+" "+i.Address)
		}
	}
	return shortList(names)
}

type trafficRequest struct {
	Targets   []Target      // each names one instance
	Index     uint64        // of the Raft log, which the node applies before it answers
	ListedFor time.Duration // any list of this age has them
}

type trafficAnswer struct {
	Lacking bool // the node does not list them all in traffic
	Pending int  // subscribers that may not have them
}

func (wr *Waiter) localTraffic(ctx context.Context, q trafficRequest) (a trafficAnswer, err error) {
	if err := wr.log.WaitApplied(ctx, q.Index); err != nil {
		return a, err
	}
	for svc, ts := range byService(q.Targets) {
		found := 0
		for _, i := range wr.registry.ServiceInfo(svc, naming.Filter{}).Hosts {
			if ts.match(i) && traffic.Receives(i) {
				found++
			}
		}
		a.Lacking = a.Lacking || found < len(ts)
		for _, p := range wr.engine.Progress(svc, nil) {
			if !p.Current && !p.Dropped && p.Behind >= q.ListedFor {
				a.Pending++
			}
		}
	}
	return a, nil
}
