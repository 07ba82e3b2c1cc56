package drain

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

// leaveOutCopies removes the copies from the plan, and returns those that the caller may know of. A drain of a copy would
// not reach the callers at the registry of its instance. It fails if the plan has nothing but copies.
func (p *Plan) leaveOutCopies(ctx context.Context) (names []api.InstanceName, obstacles []api.Obstacle, err error) {
	for _, i := range p.items {
		if !i.Copy || i.hidden && !i.named {
			p.hiddenLeft = p.hiddenLeft || i.Copy
			continue
		}
		described := []api.Instance{*i.Instance}
		if !i.hidden {
			p.drainer.instances.Complete(ctx, i.service, described)
		}
		names = append(names, api.InstanceName{
			ServiceName: i.ServiceName, Address: i.Address, Cluster: i.Cluster, CopiedFrom: described[0].CopiedFrom,
		})
	}
	p.items = slices.DeleteFunc(p.items, func(i item) bool { return i.Copy })
	if len(p.items) == 0 {
		return nil, nil, onlyCopies(names)
	}
	if len(names) > 0 || p.hiddenLeft {
		text := message.New("stop.copies", "count", message.NonZero(len(names)))
		obstacles = append(obstacles, lasting(text, "drain or disable those instances where they are registered"))
	}
	return names, obstacles, nil
}

func onlyCopies(names []api.InstanceName) error {
	e := &api.Error{
		Code: api.CodeConflict, Reason: api.ReasonCopy, Text: "the selected instances are copies from another registry",
		Hint: "drain or disable an instance where it is registered; the link then withdraws its copy",
	}
	if len(names) > 0 {
		i := names[0]
		e.Text = fmt.Sprintf("%s of %s is a copy of an instance that is registered at %s",
			i.Address, i.ServiceKey().Grouped(), cmp.Or(i.CopiedFrom, "another registry"))
	}
	if len(names) > 1 {
		e.Text += fmt.Sprintf(", and all %d selected instances are copies", len(names))
	}
	return e
}
