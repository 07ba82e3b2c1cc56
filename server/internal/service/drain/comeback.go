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
)

// comeback is a wait for instances to prove that they work.
type comeback struct {
	drainer    *Drainer
	caller     Permissions
	selection  Selection
	minHealthy time.Duration
	proofs     *proofs // since the wait began
	result     api.UndrainResult
}

// UndrainAndWait waits until the selected instances are registered, run and pass their checks. It then ends their
// drains, waits until their subscribers have them in traffic, and watches them for minHealthy. That time is added to
// the timeout. The result says what was verified, or what is missing.
//
// A stopped process stays registered for a while, with the result of its last check. So only what an instance has shown
// since the wait began is evidence about its successor.
func (d *Drainer) UndrainAndWait(
	ctx context.Context, caller Permissions, s Selection, timeout, minHealthy time.Duration,
) (_ api.UndrainResult, err error) {
	c := comeback{drainer: d, caller: caller, selection: s, minHealthy: minHealthy, proofs: newProofs(d.instances)}
	c.result.Items = []api.InstanceName{}
	confirm.Run(ctx, timeout, func(time.Duration) bool {
		c.result.Obstacles, err = c.round(ctx)
		return err != nil || len(c.result.Obstacles) == 0 || slices.ContainsFunc(c.result.Obstacles, isLasting)
	})
	c.result.Complete = len(c.result.Obstacles) == 0
	return c.result, err
}

func isLasting(o api.Obstacle) bool { return o.Lasting }

// round ends the drains of the instances that work, and returns what is still missing.
func (c *comeback) round(ctx context.Context) (obstacles []api.Obstacle, err error) {
	plan, err := c.drainer.find(ctx, c.caller, c.selection)
	if errors.Is(err, ErrNoService) {
		plan = new(Plan)
	} else if err != nil {
		return nil, err
	}
	if names, missing := plan.leaveOutAbsent(c.selection); missing {
		obstacles = append(obstacles, message.Obstacle(message.New("back.unregistered", "instances", names), startFix))
	}
	var unproven []api.Obstacle
	plan.items, unproven = c.proofs.sort(ctx, plan.items, item.drained)
	obstacles = append(obstacles, unproven...)
	if slices.ContainsFunc(plan.items, item.drained) {
		if err := c.undrain(ctx, plan); err != nil {
			return nil, err
		}
		return c.round(ctx)
	}
	if len(obstacles) > 0 {
		return obstacles, nil
	}
	if obstacles := c.trafficObstacles(ctx, plan); len(obstacles) > 0 {
		return obstacles, nil
	}
	if obstacles := c.watch(ctx, plan); len(obstacles) > 0 {
		return obstacles, nil
	}
	c.result.VerifiedMessage = c.proofs.describe(plan.items, c.minHealthy)
	c.result.Verified = message.Text(c.result.VerifiedMessage)
	return nil, nil
}

func (c *comeback) undrain(ctx context.Context, plan *Plan) error {
	var change api.DrainChange
	err := c.drainer.registry.Decide(ctx, c.selection.Scope(), func(tx *consistency.Tx) (err error) {
		change, err = plan.Undrain(ctx, tx, false)
		return err
	})
	if err == nil {
		c.result.DrainChange = c.result.Join(change)
	}
	return err
}

// leaveOutAbsent removes the instances that are not registered. missing is set if one of them is still drained, or if
// an address has no other.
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

// trafficObstacles asks all nodes once whether their subscribers have the instances of a plan in traffic. A client
// that is lost, or between two nodes, gets them when it returns, and loses no call meanwhile.
func (c *comeback) trafficObstacles(ctx context.Context, p *Plan) []api.Obstacle {
	if starting := where(p.items, func(i item) bool { return i.State == api.InstanceStarting }); len(starting) > 0 {
		return []api.Obstacle{message.Obstacle(message.New("back.starting", "instances", instanceList(starting)), repeat)}
	}
	// The protection threshold keeps a failing instance in traffic, which proves nothing.
	if out := where(p.items, func(i item) bool { return !i.InTraffic || !i.Health.Healthy }); len(out) > 0 {
		text := message.New("back.out", "instances", instanceList(out))
		return []api.Obstacle{message.Obstacle(text, "rollcall explain shows why")}
	}
	r := c.drainer.waiter.askOnce(ctx, new(Wait), question{Targets: p.targets(), InTraffic: true})
	all := silentObstacle(&r)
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

// where returns the items that fit.
func where(items []item, fits func(item) bool) []item {
	return slices.DeleteFunc(slices.Clone(items), func(i item) bool { return !fits(i) })
}
