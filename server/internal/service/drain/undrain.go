package drain

import (
	"context"
	"errors"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/server/internal/cluster/confirm"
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
	return c.trafficObstacles(ctx, plan), nil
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

// trafficObstacles asks all nodes once whether their subscribers have the instances of a plan in traffic. A client
// that is lost, or between two nodes, gets them when it returns, and loses no call meanwhile.
func (c *comeback) trafficObstacles(ctx context.Context, p *Plan) []api.Obstacle {
	if out := slices.DeleteFunc(slices.Clone(p.items), func(i item) bool { return i.InTraffic }); len(out) > 0 {
		text := message.New("back.out", "instances", instanceList(out))
		return []api.Obstacle{message.Obstacle(text, "rollcall explain shows why")}
	}
	r := c.drainer.waiter.askOnce(ctx, new(Wait), question{Targets: p.targets(), InTraffic: true})
	all := unknownObstacle(&r, api.UnknownSilent, "stop.silent", silentFix)
	if len(r.ListingNodes) > 0 {
		all = append(all, message.Obstacle(message.New("back.lacking-nodes", "nodes", r.ListingNodes), repeat))
	}
	return append(all, pendingObstacles(r.outcome.Pending, c.caller.Visible())...)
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
