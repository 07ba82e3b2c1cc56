package drain

import (
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// onHosts returns all instances at the hosts of some addresses, in all namespaces.
func (d *Drainer) onHosts(addresses []selection.Address) []consistency.Datum {
	hosts := make(targets)
	for _, a := range addresses {
		hosts[Target{IP: naming.CanonicalHost(a.IP)}] = true
	}
	return d.registry.InstancesWhere("", hosts.match, naming.AllVisible())
}

// processAddresses returns all addresses that the connections of the selected instances have registered at their
// hosts. One process often serves several protocols, each at its own port.
func processAddresses(all []consistency.Datum, selected func(consistency.Datum) bool) (found []selection.Address) {
	type connection struct{ id, host string }
	connectionOf := func(d consistency.Datum) connection {
		return connection{d.Publisher, naming.CanonicalHost(d.Instance.IP)}
	}
	connections := make(map[connection]bool)
	for _, datum := range all {
		// An HTTP client is its own publisher. A link registers the copies of many processes.
		if selected(datum) && datum.Instance.Ephemeral && !datum.Instance.IsCopy() {
			connections[connectionOf(datum)] = true
		}
	}
	for _, datum := range all {
		if connections[connectionOf(datum)] {
			found = append(found, selection.Address{IP: naming.WithoutBrackets(datum.Instance.IP), Port: datum.Instance.Port})
		}
	}
	return found
}

// withProcesses extends a selection without a service to the other ports of its processes.
func (d *Drainer) withProcesses(s Selection) Selection {
	if s.Within.Name != "" {
		return s
	}
	selected := func(datum consistency.Datum) bool { return s.Filter.MatchesAddress(datum.Instance) }
	s.Filter = s.Filter.WithAddresses(processAddresses(d.onHosts(s.Filter.Addresses), selected))
	return s
}

// neighbors returns the instances at the hosts of a scope that are not its targets. own belong to its processes.
func (d *Drainer) neighbors(s Scope) (own []Target, others []consistency.Datum) {
	var addresses []selection.Address
	for _, t := range s.Targets {
		addresses = append(addresses, selection.Address{IP: t.IP, Port: t.Port})
	}
	for _, host := range s.Hosts {
		addresses = append(addresses, selection.Address{IP: host})
	}
	all := d.onHosts(addresses)
	services := byService(s.Targets)
	isTarget := func(datum consistency.Datum) bool { return services[datum.Service].match(datum.Instance) }

	stopping := make(targets) // a port of 0 stands for all
	for _, a := range append(addresses, processAddresses(all, isTarget)...) {
		stopping[Target{IP: naming.CanonicalHost(a.IP), Port: a.Port}] = true
	}
	for _, datum := range all {
		switch i := datum.Instance; {
		case isTarget(datum):
		case stopping.match(i):
			own = append(own, Target{Service: datum.Service, IP: i.IP, Port: i.Port, Cluster: i.Cluster})
		default:
			others = append(others, datum)
		}
	}
	return own, others
}

// processObstacles describes the other services in which callers use the processes of a scope, and adds them to h.
// With askCallers, an instance also counts while callers may still use it, as just after another drain.
func (d *Drainer) processObstacles(
	ctx context.Context, h *api.Holders, s Scope, askCallers bool, visible naming.Visibility,
) []api.Obstacle {
	own, others := d.neighbors(s)
	h.OtherPorts = otherPorts(others, visible)
	used := d.inTraffic(own)
	// A hidden service must not decide which visible ones the answer names.
	if askCallers && !slices.ContainsFunc(used, visible.Shows) {
		used = append(used, d.stillCalled(ctx, own, s.Forced)...)
	}
	if len(used) == 0 {
		return nil
	}
	shown := only(slices.SortedFunc(slices.Values(used), naming.ServiceKey.Compare), visible)
	for _, svc := range shown {
		h.OtherServices = append(h.OtherServices, api.ServiceNameOf(svc))
	}
	if len(shown) == 0 {
		return []api.Obstacle{lasting(message.New("stop.hidden-services"), "ask someone who may drain all its services")}
	}
	text := message.New("stop.other-services", "services", serviceList(shown))
	return []api.Obstacle{
		lasting(text, "drain it there too: without a service and a namespace, a drain covers all ports of the process"),
	}
}

// otherPorts returns the sorted addresses of the visible ones among the instances of other processes.
func otherPorts(others []consistency.Datum, visible naming.Visibility) (addresses []string) {
	for _, datum := range others {
		if visible.Shows(datum.Service) {
			addresses = append(addresses, selection.Address{
				IP: naming.WithoutBrackets(datum.Instance.IP), Port: datum.Instance.Port,
			}.String())
		}
	}
	slices.Sort(addresses)
	return appendHolders(nil, slices.Compact(addresses)...)
}

// inTraffic returns the services in which one of some instances is in traffic.
func (d *Drainer) inTraffic(instances []Target) (services []naming.ServiceKey) {
	for svc, ts := range byService(instances) {
		serves := func(i *naming.Registration) bool { return ts.match(i) && traffic.Receives(i) }
		if slices.ContainsFunc(d.registry.ServiceInfo(svc, naming.Filter{}).Hosts, serves) {
			services = append(services, svc)
		}
	}
	return services
}

// stillCalled returns the services of some instances if a caller has not dropped all of those that are out of the
// lists.
func (d *Drainer) stillCalled(ctx context.Context, instances []Target, forced bool) []naming.ServiceKey {
	_, listed := d.listed(instances) // as unhealthy, or without a weight
	instances = slices.DeleteFunc(instances, func(t Target) bool { return slices.Contains(listed, t.Service) })
	if len(instances) == 0 {
		return nil
	}
	r, cache := d.awaitCallers(ctx, new(Wait), Scope{Targets: instances, Forced: forced}, Limits{})
	isCached := cache != nil && cache.Code != api.ObstacleInFlight
	if r.confirmed(forced) && !isCached {
		return nil
	}
	return slices.Collect(maps.Keys(byService(instances)))
}
