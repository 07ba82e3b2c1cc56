package link

import (
	"errors"

	"rollcall/client"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
)

// noteArrivals records the instances that have registered at the other side between two of its lists.
func (d *serviceSide) noteArrivals(before, after instances) {
	registered := after.where(copied)
	isNew := func(i *naming.Instance) bool {
		listed := before.find(i.Key())
		return listed == nil || listed.IsCopy()
	}
	d.arrived = d.arrived.within(registered).with(registered.where(isNew))
}

// reportArrivals tells a side which of its copies are those of new registrations. If their clients have come from that
// side, it ends their earlier registrations, which would otherwise return after a deregistration.
func (s *service) reportArrivals(side Side) error {
	d := &s.sides[side]
	s.mu.Lock()
	arrived := d.arrived.within(d.sent)
	s.mu.Unlock()
	if len(arrived) == 0 {
		return nil
	}
	request := copies.Arrivals{Namespace: s.key.Namespace, Group: s.key.Group, Service: s.key.Name}
	for _, i := range arrived {
		request.Instances = append(request.Instances, copies.Address{Cluster: i.Cluster, IP: i.IP, Port: i.Port})
	}
	err := s.shard.writers[side].hooks.Call(s.ctx, copies.Ability, copies.ArrivalsRequest, request, nil)
	_, refused := errors.AsType[*client.ServerError](err) // the grace period still ends them
	if err != nil && !refused && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	d.arrived = d.arrived.without(arrived)
	return nil
}
