package drain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// ErrNoService reports that the service of a [Selection] does not exist.
var ErrNoService = errors.New("no such service")

// Permissions are those of the caller of a request; see access.Pass.
type Permissions interface {
	Allow(svc naming.ServiceKey) error // to change its instances
	Visible() naming.Visibility        // the services that the caller may read
}

func mayRead(p Permissions, svc naming.ServiceKey) bool {
	visible := p.Visible()
	return visible.Shows(svc)
}

// Selection names the instances of a drain.
type Selection struct {
	Within   naming.ServiceKey // one service, or without a name all that have its other parts; an empty part stands for any
	Filter   selection.Filter
	HasPorts bool // each address of the filter has a port
	Inspects bool // the result would reveal data of instances, so only readable services count

	departed bool // the instances that only the history knows count as absent ones
}

// Scope returns the data that a selection depends on.
func (s Selection) Scope() consistency.Scope {
	if s.Within.Name == "" {
		return consistency.Everything
	}
	return consistency.ServiceScope(s.Within)
}

func (s Selection) contains(svc naming.ServiceKey) bool {
	w := s.Within
	return naming.ServiceKey{
		Namespace: cmp.Or(w.Namespace, svc.Namespace), Group: cmp.Or(w.Group, svc.Group), Name: cmp.Or(w.Name, svc.Name),
	} == svc
}

// hosts returns the hosts that a selection names without a service and a port.
func (s Selection) hosts() (hosts []string) {
	for _, a := range s.Filter.Addresses {
		if s.Within.Name == "" && a.Port == selection.AnyPort {
			hosts = append(hosts, a.IP)
		}
	}
	return hosts
}

// Select returns the plan for the selected instances that the caller may change. They include absent instances, which
// subscribers or a stored drain may still have. It needs a leader, and fails unless there is an instance for each
// address, and at least one.
func (d *Drainer) Select(tx *consistency.Tx, caller Permissions, s Selection) (*Plan, error) {
	if err := tx.Include(s.Scope()); err != nil {
		return nil, err
	}
	p, err := d.findLocal(caller, s)
	incomplete := err == nil && len(s.Filter.Unmatched(p.instances())) > 0
	if incomplete || errors.Is(err, ErrNoService) { // a script must be able to replace a process that has crashed
		s.departed = true
		p, err = d.findLocal(caller, s)
	}
	if err != nil {
		return nil, err
	}
	switch unmatched := s.Filter.Unmatched(p.instances()); {
	case len(unmatched) > 0:
		return nil, d.noInstanceAt(caller, s.Within, unmatched[0])
	case len(p.items) == 0:
		return nil, &api.Error{
			Code: api.CodeNotFound, Text: "no instance of " + s.Within.Grouped() + " passes the filter",
			Hint: "rollcall instance list shows their metadata",
		}
	}
	return p, nil
}

// find is Select for instances that need not exist.
func (d *Drainer) find(ctx context.Context, caller Permissions, s Selection) (p *Plan, err error) {
	err = d.registry.Decide(ctx, s.Scope(), func(*consistency.Tx) (err error) {
		p, err = d.findLocal(caller, s)
		return err
	})
	return p, err
}

// findLocal is find by the data of this node.
func (d *Drainer) findLocal(caller Permissions, s Selection) (*Plan, error) {
	s = d.withProcesses(s)
	services, absent := d.candidates(s)
	p := &Plan{
		drainer: d, caller: caller, hosts: s.hosts(), ofProcess: s.Within.Name == "",
		otherNamespaces: d.otherNamespaces(caller, s),
	}
	var refusal error // for a service that the caller may read
	for _, svc := range services {
		found, exists := d.instances.Select(svc, s.Filter)
		registered := len(found)
		found = append(found, absent[svc]...)
		if !exists && svc == s.Within && len(found) == 0 {
			return nil, ErrNoService
		}
		hidden := !mayRead(caller, svc)
		if len(found) == 0 || hidden && s.Inspects {
			continue
		}
		if err := caller.Allow(svc); err != nil {
			if !hidden {
				p.leftOut, refusal = true, err
			}
			continue
		}
		for n := range found {
			p.items = append(p.items, item{
				service: svc, Instance: &found[n], absent: n >= registered, hidden: hidden, named: svc == s.Within && s.HasPorts,
			})
		}
	}
	if len(p.items) == 0 && refusal != nil {
		return nil, refusal
	}
	return p, nil
}

// candidates returns the sorted services in which a selection may have instances, and its absent instances.
func (d *Drainer) candidates(s Selection) ([]naming.ServiceKey, map[naming.ServiceKey][]api.Instance) {
	absent := d.absentInstances(s.Within, s.Filter)
	if s.departed {
		d.addDeparted(absent, s)
	}
	services := slices.AppendSeq(d.servicesOf(s), maps.Keys(absent))
	slices.SortFunc(services, naming.ServiceKey.Compare)
	return slices.Compact(services), absent
}

// servicesOf returns the service that a selection names, or else those that have an instance at one of its addresses.
func (d *Drainer) servicesOf(s Selection) (services []naming.ServiceKey) {
	if s.Within.Name != "" {
		return []naming.ServiceKey{s.Within}
	}
	if s.Filter.Addresses == nil {
		return nil
	}
	for _, datum := range d.registry.InstancesWhere(s.Within.Namespace, s.Filter.MatchesAddress, naming.AllVisible()) {
		if s.Within.Group == "" || s.Within.Group == datum.Service.Group {
			services = append(services, datum.Service)
		}
	}
	return services
}

// otherNamespaces returns the sorted namespaces outside a selection of whole addresses in which the caller can see them.
func (d *Drainer) otherNamespaces(caller Permissions, s Selection) (others []string) {
	if s.Within.Name != "" || s.Within.Namespace == "" {
		return nil
	}
	for _, svc := range d.servicesOf(Selection{Filter: s.Filter}) {
		if svc.Namespace != s.Within.Namespace && mayRead(caller, svc) {
			others = append(others, svc.Namespace)
		}
	}
	slices.Sort(others)
	return slices.Compact(others)
}

// absentInstances returns the instances that pass a filter and are not registered, but were lost recently or
// have an override. They have only their names, their metadata, and the state if it is drained.
func (d *Drainer) absentInstances(within naming.ServiceKey, f selection.Filter) map[naming.ServiceKey][]api.Instance {
	found := make(map[naming.ServiceKey][]api.Instance)
	for _, a := range d.registry.AbsentInstances(within) {
		i := absentInstance(a.Service, a.Key)
		i.Metadata = a.Metadata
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

func absentInstance(svc naming.ServiceKey, k naming.InstanceKey) api.Instance {
	return api.Instance{
		ServiceName: api.ServiceNameOf(svc),
		Address:     selection.Address{IP: k.IP, Port: k.Port}.String(), IP: k.IP, Port: k.Port, Cluster: k.Cluster,
	}
}

// addDeparted adds the selected instances that the history shows as departed, unless their service has another one at
// the address.
func (d *Drainer) addDeparted(absent map[naming.ServiceKey][]api.Instance, s Selection) {
	at := func(ip string, port int) bool {
		return s.Filter.MatchesAddress(&naming.Registration{IP: ip, Port: port})
	}
	for svc, keys := range d.history.Departed(at) {
		if !s.contains(svc) {
			continue
		}
		registered, _ := d.instances.Select(svc, s.Filter)
		known := make(map[string]bool)
		for _, i := range slices.Concat(registered, absent[svc]) {
			known[i.Address] = true
		}
		for _, k := range keys {
			if i := absentInstance(svc, k); !known[i.Address] && s.Filter.Matches(&i) {
				absent[svc] = append(absent[svc], i)
				known[i.Address] = true
			}
		}
	}
}

// noInstanceAt returns the error for an address without an instance.
func (d *Drainer) noInstanceAt(caller Permissions, within naming.ServiceKey, a selection.Address) error {
	if within.Name != "" && mayRead(caller, within) {
		all, _ := d.instances.Select(within, selection.Filter{})
		return selection.NotFound(within, a, all)
	}
	return &api.Error{
		Code: api.CodeNotFound, Text: fmt.Sprintf("there is no instance at the address %s that passes the filter and that you may change", a),
		Hint: "name the address as it was registered, IP:PORT or IP; rollcall instance list SERVICE shows the addresses",
	}
}
