package instances

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// Select returns the instances that pass a filter, sorted by key, without the facts that
// [Directory.Complete] adds. It asks no other node. exists is false for an unknown service.
func (d *Directory) Select(svc naming.ServiceKey, f selection.Filter) (found []api.Instance, exists bool) {
	s, exists := d.registry.Service(svc)
	s.Key = svc
	return appendDescribed(nil, &s, passing(s, f, "")), exists
}

// passing returns the published instances that pass a filter, and have a text in their address. It describes none of
// them, because a page needs the number of all and the facts of few. The result may be shared.
func passing(s naming.Service, f selection.Filter, text string) []*naming.Registration {
	if f.Addresses != nil || text != "" {
		s.Instances = slices.DeleteFunc(slices.Clone(s.Instances), func(i *naming.Registration) bool {
			return !f.MatchesAddress(i) || text != "" && !strings.Contains(addressOf(i), text)
		})
	}
	if !f.HasValues() {
		return s.Instances
	}
	var out []*naming.Registration
	overridden := new(api.Override)
	for n, effective := range s.Effective() {
		published := s.Instances[n]
		o := s.OverrideOf(published)
		brief := api.Instance{Cluster: effective.Cluster, State: stateOf(effective, o)}
		if o != nil {
			brief.Override = overridden
		}
		if f.MatchesValues(&brief, effective.Metadata) {
			out = append(out, published)
		}
	}
	return out
}

// appendDescribed describes some of the published instances of a service.
func appendDescribed(list []api.Instance, s *naming.Service, published []*naming.Registration) []api.Instance {
	part := *s
	part.Instances = published
	effective := part.Effective()
	// The fallback depends on all instances, and changes only the unhealthy ones.
	var fallback naming.Fallback
	if slices.ContainsFunc(effective, func(i *naming.Registration) bool { return !i.Healthy }) {
		fallback = s.Fallback()
	}
	list = slices.Grow(list, len(published))
	for n, i := range published {
		list = append(list, describe(s, i, effective[n], fallback))
	}
	return list
}

// PageQuery selects a page of instances.
type PageQuery struct {
	Within  naming.ServiceKey // one service, or without a name all that have its other parts; an empty part stands for any
	Visible naming.Visibility // among those without a name
	Filter  selection.Filter
	Search  string // a part of ip:port
	Size    int
	After   string // Next of the page before
}

// Page returns a page of [Directory.Select], ordered by service. Next is a position, which is not encoded yet. Without a
// service and an address, the total counts only the page: each page would have to visit all instances. exists is false for
// an unknown service.
func (d *Directory) Page(q PageQuery) (list api.List[api.Instance], exists bool) {
	list.Items, exists = []api.Instance{}, q.Within.Name == ""
	counts := q.Within.Name != "" || q.Filter.Addresses != nil
	if !counts {
		list.Items = slices.Grow(list.Items, q.Size)
	}
	for svc := range d.servicesOf(q) {
		s, found := d.registry.Service(svc)
		s.Key, exists = svc, exists || found
		all := passing(s, q.Filter, q.Search)
		list.Total += len(all)
		if list.Next != "" {
			continue
		}
		rest := all
		if q.After != "" && len(list.Items) == 0 {
			rest = all[sort.Search(len(all), func(n int) bool { return q.position(svc, all[n].Key()) > q.After }):]
		}
		taken := min(len(rest), q.Size-len(list.Items))
		list.Items = appendDescribed(list.Items, &s, rest[:taken])
		if taken < len(rest) {
			last := &list.Items[q.Size-1]
			list.Next = q.position(last.ServiceKey(), Key(last))
		}
		if list.Next != "" && !counts {
			break
		}
	}
	if !counts {
		list.Total = len(list.Items)
	}
	return list, exists
}

// position returns a text that sorts as the keys do.
func (q *PageQuery) position(svc naming.ServiceKey, k naming.InstanceKey) string {
	at := fmt.Sprintf("%s %s %05d", k.Cluster, k.IP, k.Port)
	if q.Within.Name != "" {
		return at
	}
	return strings.Join([]string{svc.Namespace, svc.Group, svc.Name, at}, "\x00")
}

// servicesOf returns, in their order, the services that a page has to visit.
func (d *Directory) servicesOf(q PageQuery) iter.Seq[naming.ServiceKey] {
	if q.Within.Name != "" {
		return slices.Values([]naming.ServiceKey{q.Within})
	}
	wanted := func(k naming.ServiceKey) bool {
		return (q.Within.Group == "" || q.Within.Group == k.Group) && q.Visible.Shows(k)
	}
	if q.Filter.Addresses != nil {
		var found []naming.ServiceKey
		for _, datum := range d.registry.InstancesWhere(q.Within.Namespace, q.Filter.MatchesAddress,
			naming.VisibleIf(wanted)) {
			found = append(found, datum.Service)
		}
		return slices.Values(slices.Compact(found))
	}
	var first naming.ServiceKey
	if parts := strings.Split(q.After, "\x00"); len(parts) > 3 {
		first = naming.ServiceKey{Namespace: parts[0], Group: parts[1], Name: parts[2]}
	}
	return d.registry.ServicesFrom(first, wanted)
}
