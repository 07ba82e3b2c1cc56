package adminapi

import (
	"cmp"
	"fmt"
	"time"

	"rollcall/api"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/service/drain"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/registry"
)

// stepAction is a valid [api.InstanceStep] without its instances.
type stepAction struct {
	undrain    bool
	edit       *registry.PreparedEdit // nil: none
	drain      *drain.Options         // nil: none
	deregister bool
}

// stepItem is an instance with the action of its step.
type stepItem struct {
	stepAction
	name           api.InstanceName
	service        naming.ServiceKey
	key            naming.InstanceKey
	ifDrainedSince time.Time

	// The state of one run of the decision.
	found   *api.Instance // nil: it is not registered
	written bool
	err     error
}

func (i *stepItem) undrains() bool     { return i.undrain }
func (i *stepItem) edits() bool        { return i.edit != nil }
func (i *stepItem) deregisters() bool  { return i.deregister }
func (i *stepItem) changesDrain() bool { return i.undrain || i.drain != nil }

func (i *stepItem) drains() bool {
	if i.drain == nil {
		return false
	}
	return !i.drain.Keep || i.drainedSince().IsZero()
}

// drainedSince returns the beginning of the drain that was found; zero for none.
func (i *stepItem) drainedSince() time.Time {
	if i.found == nil || i.found.Override == nil || i.found.Override.Drain == nil {
		return time.Time{}
	}
	return i.found.Override.Drain.Since
}

// begin resets the item for a run of the decision.
func (i *stepItem) begin(found *api.Instance) {
	i.found = found
	i.written = false
	i.err = nil
	if found != nil {
		i.key = instances.Key(found)
	}
}

// checkState returns an error if the instance is not as the request expects it.
func (i *stepItem) checkState() error {
	onlyUndrains := i.undrain && !i.edits() // a drain can outlast its instance
	if i.found == nil && !onlyUndrains {
		return i.notFound()
	}
	if !i.ifDrainedSince.IsZero() && !i.ifDrainedSince.Equal(i.drainedSince()) {
		return &api.Error{
			Code: api.CodeConflict, Reason: string(naming.RuleConflict), Field: "ifDrainedSince", Value: i.name.Address,
			Text: "nothing was changed: the drain of " + i.name.Address + " has ended or was replaced",
			Hint: "read the instance again",
		}
	}
	return nil
}

func (i *stepItem) notFound() error {
	return &api.Error{
		Code: api.CodeNotFound, Field: "address", Value: i.name.Address, Hint: "rollcall instance list shows the addresses",
		Text: fmt.Sprintf("%s has no instance %s in cluster %s", i.service.Grouped(), i.name.Address, i.name.Cluster),
	}
}

// readSteps validates what does not depend on stored data, and checks the permissions. It returns at least one item.
func (q *request) readSteps(steps []api.InstanceStep) (items []*stepItem, _ error) {
	count := 0
	for _, s := range steps {
		if len(s.Instances) == 0 {
			return nil, missingValue("instances", "name each by service, cluster and address", "a step has no instances")
		}
		count += len(s.Instances)
	}
	if count == 0 {
		return nil, missingValue("steps", "send at least one", "body.steps is empty")
	}
	if count > api.MaxStepInstances {
		return nil, tooMany("instances", api.MaxStepInstances, "divide the request",
			"the steps have %d instances, the limit is %d", count, api.MaxStepInstances)
	}
	named := make(map[api.InstanceName]bool)
	for _, s := range steps {
		action, err := q.readStepAction(s)
		if err != nil {
			return nil, err
		}
		for _, asked := range s.Instances {
			i, err := q.readStepInstance(asked)
			if err != nil {
				return nil, err
			}
			if named[i.name] {
				return nil, conflictingValue("instances", "name each instance once", "%s is named twice", i.name.Address)
			}
			named[i.name] = true
			i.stepAction = action
			items = append(items, i)
		}
	}
	return items, q.RequireLists()
}

func (q *request) readStepAction(s api.InstanceStep) (stepAction, error) {
	action := stepAction{undrain: s.Undrain, deregister: s.Deregister}
	const hint = "send undrain, change, drain or deregister; only change can be combined with undrain or drain"
	keepsInstance := s.Undrain || s.Change != nil || s.Drain != nil
	switch {
	case !keepsInstance && !s.Deregister:
		return action, missingValue("steps", hint, "a step changes nothing")
	case keepsInstance && s.Deregister, s.Undrain && s.Drain != nil:
		return action, conflictingValue("steps", hint, "a step has contradictory parts")
	}
	if s.Drain != nil {
		options, err := drainOptions(api.DrainQuery{For: s.Drain.For, Reason: s.Drain.Reason, Keep: s.Drain.Keep})
		if err != nil {
			return action, err
		}
		action.drain = &options
	}
	if s.Change == nil {
		return action, nil
	}
	edit, err := readInstanceChange(*s.Change)
	if err != nil {
		return action, err
	}
	action.edit, err = q.Backend.Registry.PrepareEdit(edit)
	return action, err
}

func (q *request) readStepInstance(asked api.StepInstance) (*stepItem, error) {
	svc, err := q.allowedService(asked.ServiceName)
	if err != nil {
		return nil, err
	}
	if err := q.requireRead(svc); err != nil {
		return nil, err
	}
	a, err := selection.ParseInstance(asked.Address)
	if err != nil {
		return nil, err
	}
	cluster := cmp.Or(asked.Cluster, naming.DefaultCluster)
	if err := naming.CheckClusters(cluster); err != nil {
		return nil, err
	}
	return &stepItem{
		name:    api.InstanceName{ServiceName: api.ServiceNameOf(svc), Address: asked.Address, Cluster: cluster},
		service: svc, key: naming.InstanceKey{Cluster: cluster, IP: a.IP, Port: a.Port},
		ifDrainedSince: asked.IfDrainedSince,
	}, nil
}

// findSteps returns the registered instances at the addresses of some items. It reads each service once.
func (q *request) findSteps(items []*stepItem) map[api.InstanceName]*api.Instance {
	addresses := make(map[naming.ServiceKey][]selection.Address)
	for _, i := range items {
		addresses[i.service] = append(addresses[i.service], selection.Address{IP: i.key.IP, Port: i.key.Port})
	}
	found := make(map[api.InstanceName]*api.Instance)
	for svc, at := range addresses {
		list, _ := q.Backend.Instances.Select(svc, selection.Filter{}.WithAddresses(at))
		for n, i := range list {
			found[api.InstanceName{ServiceName: i.ServiceName, Address: i.Address, Cluster: i.Cluster}] = &list[n]
		}
	}
	return found
}
