package drain

import (
	"context"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/system/pause"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/instances"
)

// watchInterval is the time between two looks at the data of this node.
const watchInterval = 100 * time.Millisecond

// watch follows processes that are in traffic.
type watch struct {
	instances Instances
	items     []item
	first     []instances.Sighting // of the items
	began     time.Time
}

// watch returns nothing if the instances of a plan still work after minHealthy. A lasting obstacle is evidence against
// a process. After any other one, the time begins again.
func (c *comeback) watch(ctx context.Context, p *Plan) (obstacles []api.Obstacle) {
	if c.minHealthy == 0 {
		return nil
	}
	w := watch{instances: c.drainer.instances, items: p.items, began: time.Now()}
	for _, i := range p.items {
		w.first = append(w.first, w.instances.See(i.service, i.key()))
	}
	for end := w.began.Add(c.minHealthy); time.Now().Before(end); {
		if !pause.For(ctx, min(watchInterval, time.Until(end))) {
			return []api.Obstacle{message.Obstacle(message.New("back.interrupted"), repeat)}
		}
		if obstacles := w.setbacks(ctx); len(obstacles) > 0 {
			return obstacles
		}
	}

	// A process that has crashed stays listed for a while, and a check may be rare. So each must show again that it works.
	c.proofs = newProofs(w.instances)
	confirm.Run(ctx, api.MaxSignOfLife, func(time.Duration) bool {
		_, unproven := c.proofs.sort(ctx, p.items, func(item) bool { return true })
		obstacles = w.setbacks(ctx)
		failing := where(p.items, func(i item) bool { return c.proofs.of(i).check.Kind == checks.FoundFailing })
		switch {
		case len(obstacles) > 0:
			return true
		case len(failing) > 0:
			obstacles = []api.Obstacle{w.failed(failing, c.proofs.lastResult(failing))}
			return true
		}
		obstacles = unproven
		return len(unproven) == 0
	})
	if len(obstacles) > 0 {
		return obstacles
	}
	return c.trafficObstacles(ctx, p)
}

// setbacks describes the first change for the worse since the watch began, if there is one.
func (w *watch) setbacks(ctx context.Context) []api.Obstacle {
	for n, i := range w.items {
		now := w.instances.See(i.service, i.key())
		name := instanceList([]item{i})
		after := w.elapsed()
		var o api.Obstacle
		switch {
		case now.Instance == nil:
			o = lasting(message.New("back.ended", "instances", name, "duration", after), releaseFix)
		case now.Process != w.first[n].Process:
			o = lasting(message.New("back.restarted", "instances", name, "duration", after), releaseFix)
		case !now.Instance.Healthy:
			o = w.failed([]item{i}, w.healthOf(ctx, i))
		case !traffic.Allowed(now.Instance):
			o = lasting(message.New("back.withdrawn", "instances", name, "duration", after), "rollcall explain shows why")
		case now.Publisher != w.first[n].Publisher: // a quick restart looks the same
			o = message.Obstacle(message.New("back.reconnected", "instances", name), releaseFix)
		default:
			continue
		}
		return []api.Obstacle{o}
	}
	return nil
}

func (w *watch) failed(items []item, why string) api.Obstacle {
	text := message.New("back.failed", "instances", instanceList(items), "duration", w.elapsed(), "detail", why)
	return lasting(text, releaseFix)
}

func (w *watch) elapsed() time.Duration { return roundUp(time.Since(w.began)) }

// healthOf says why an instance is unhealthy, if the caller may know that.
func (w *watch) healthOf(ctx context.Context, i item) string {
	if i.hidden {
		return ""
	}
	described := []api.Instance{*i.Instance}
	described[0].Health.Healthy = false
	w.instances.Complete(ctx, i.service, described)
	return described[0].Health.Text
}
