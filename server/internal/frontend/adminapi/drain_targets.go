package adminapi

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/selection"
	"rollcall/naming"
)

// drainTarget is an instance that a drain selects.
type drainTarget struct {
	service naming.ServiceKey
	*api.Instance
	absent bool // not registered now
	hidden bool // the caller may not read its service
	named  bool // the request has its service, IP address and port
}

func (t drainTarget) key() naming.InstanceKey {
	return naming.InstanceKey{Cluster: t.Cluster, IP: t.IP, Port: t.Port}
}

// drainTargets returns the instances that a filter selects and the caller may write, ordered by service.
// They include absent instances, which subscribers or a stored drain may still have. It fails unless there is
// one for each address, and at least one. leftOut is set if a further one is in a service that the caller may only read.
func (q *request) drainTargets(query api.DrainTarget) (targets []drainTarget, leftOut bool, err error) {
	filter, inspecting := query.InstanceFilter, inspects(query.InstanceFilter, query.DryRun)
	f, err := selection.Parse(filter)
	if err != nil {
		return nil, false, err
	}
	if filter.Address == "" && (filter.Service == "" || filter.Selector == "" && filter.State == "") {
		return nil, false, invalid("send address=IP:PORT or address=IP, or service and selector", "no instance is named")
	}
	var named naming.ServiceKey
	if filter.Service != "" {
		if named, err = q.allowedService(filter.ServiceName); err != nil {
			return nil, false, err
		}
	}
	within := cmp.Or(named, naming.ServiceKey{Namespace: filter.Namespace, Group: filter.Group})
	if inspecting {
		if err := q.requireRead(within); err != nil {
			return nil, false, err
		}
	}
	if err := q.RequireLists(); err != nil {
		return nil, false, err
	}
	if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
		return nil, false, err
	}
	services := []naming.ServiceKey{named}
	if filter.Service == "" {
		services = q.servicesAt(f.Addresses, filter.ServiceName)
	}
	absent := q.absentInstances(within, f)
	services = slices.AppendSeq(services, maps.Keys(absent))
	slices.SortFunc(services, naming.ServiceKey.Compare)
	services = slices.Compact(services)
	var allowed []api.Instance
	var refusal error // for a service that the caller may read
	for _, svc := range services {
		found, exists := q.Backend.Instances.Select(svc, f)
		registered := len(found)
		found = append(found, absent[svc]...)
		if !exists && svc == named && len(found) == 0 {
			return nil, false, q.noSuchService(svc)
		}
		hidden := !q.showsService(svc)
		if len(found) == 0 || hidden && inspecting {
			continue
		}
		if err := q.Allow(svc); err != nil {
			if !hidden {
				leftOut, refusal = true, err
			}
			continue
		}
		allowed = append(allowed, found...)
		for n := range found {
			targets = append(targets, drainTarget{svc, &found[n], n >= registered, hidden, svc == named && hasPorts(f)})
		}
	}
	switch a, unmatched := f.Unmatched(allowed); {
	case len(targets) == 0 && refusal != nil:
		return nil, false, refusal
	case unmatched:
		return nil, false, q.nothingToDrain(named, a)
	case len(targets) == 0:
		return nil, false, &api.Error{Code: api.CodeNotFound, Text: "no instance of " + named.Grouped() + " passes the filter", Hint: "rollcall instance list shows their metadata"}
	}
	return targets, leftOut, nil
}

// absentInstances returns the instances that pass a filter and are not registered, but were lost recently or
// have an override. They have only their names, their metadata, and the state if it is drained.
func (q *request) absentInstances(within naming.ServiceKey, f selection.Filter) map[naming.ServiceKey][]api.Instance {
	found := make(map[naming.ServiceKey][]api.Instance)
	for _, a := range q.Backend.Registry.AbsentInstances(within) {
		i := api.Instance{
			ServiceName: api.ServiceNameOf(a.Service),
			Address:     selection.Address{IP: a.Key.IP, Port: a.Key.Port}.String(), IP: a.Key.IP, Port: a.Key.Port, Cluster: a.Key.Cluster,
			InstanceValues: api.InstanceValues{Metadata: a.Metadata},
		}
		if a.Drained {
			i.State = api.InstanceDrained
		}
		if f.Matches(&i) {
			found[a.Service] = append(found[a.Service], i)
		}
	}
	for _, list := range found {
		slices.SortFunc(list, func(a, b api.Instance) int {
			return cmp.Or(cmp.Compare(a.Address, b.Address), cmp.Compare(a.Cluster, b.Cluster))
		})
	}
	return found
}

// servicesAt returns the services that have an instance at one of the addresses. An empty
// namespace or group stands for all.
func (q *request) servicesAt(addresses []selection.Address, within api.ServiceName) []naming.ServiceKey {
	var services []naming.ServiceKey
	for _, a := range addresses {
		for _, d := range q.Backend.Registry.InstancesOfHost(within.Namespace, a.IP, max(a.Port, 0), nil) {
			if within.Group == "" || within.Group == d.Service.Group {
				services = append(services, d.Service)
			}
		}
	}
	return services
}

// nothingToDrain returns the error for an address without an instance. svc is zero if the request names none.
func (q *request) nothingToDrain(svc naming.ServiceKey, a selection.Address) error {
	if svc.Name != "" && q.showsService(svc) {
		all, _ := q.Backend.Instances.Select(svc, selection.Filter{})
		return selection.NotFound(svc, a, all)
	}
	return &api.Error{
		Code: api.CodeNotFound, Text: fmt.Sprintf("there is no instance at the address %s that passes the filter and that you may change", a),
		Hint: "name the address as it was registered, IP:PORT or IP; rollcall instance list SERVICE shows the addresses",
	}
}

// emptiedBy returns the readable services that have no instance in traffic besides the targets.
func (q *request) emptiedBy(targets []drainTarget) (emptied []api.ServiceName) {
	drained := make(map[naming.InstanceKey]bool)
	for n, t := range targets {
		drained[t.key()] = true
		if n+1 < len(targets) && targets[n+1].service == t.service {
			continue
		}
		if !t.hidden && q.noneInTraffic(t.service, drained) {
			emptied = append(emptied, t.ServiceName)
		}
		clear(drained)
	}
	return emptied
}

// noneInTraffic reports whether a service has no instance in traffic besides the excepted ones.
func (q *request) noneInTraffic(svc naming.ServiceKey, except map[naming.InstanceKey]bool) bool {
	serves := func(i *naming.Instance) bool { return i.Healthy && i.Weight > 0 && !except[i.Key()] }
	return !slices.ContainsFunc(q.Backend.Registry.ServiceInfo(svc, naming.Filter{}).Hosts, serves)
}

// drainChange lists the targets that the caller may read or has named. complete sets the further fields of an item.
func drainChange(targets []drainTarget, complete func(drainTarget, *api.InstanceName)) api.DrainChange {
	change := api.DrainChange{Items: []api.InstanceName{}}
	for _, t := range targets {
		if t.hidden && !t.named {
			continue
		}
		item := api.InstanceName{ServiceName: t.ServiceName, Address: t.Address, Cluster: t.Cluster}
		complete(t, &item)
		change.Items = append(change.Items, item)
	}
	change.Instances = len(change.Items)
	return change
}

func anyHidden(targets []drainTarget) bool {
	return slices.ContainsFunc(targets, func(t drainTarget) bool { return t.hidden })
}
