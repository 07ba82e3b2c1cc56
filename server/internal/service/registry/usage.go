package registry

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/request/paging"
)

// usage returns the usage of a namespace in both stores, and the number of all namespaces in use.
func (r *Registry) usage(namespace string) (held consistency.Usage, namespaces int) {
	held = r.router.Store(true).Usage(namespace).Plus(r.router.Store(false).Usage(namespace))
	t, namespaces := r.index.count(scope{namespace: namespace})
	held.Services = t[stateStored] // a service in both stores counts once
	return held, namespaces
}

// Limits returns the limits of this node for registrations.
func (r *Registry) Limits() api.Limits {
	l := r.cfg.Limits
	return api.Limits{
		Metadata: r.cfg.MetadataLimit, Batch: l.Batch,
		Namespaces: l.Namespaces, Services: l.Services, Instances: l.Instances, MetadataMB: l.MetadataMB,
	}
}

// NamespaceUsage returns a namespace with the usage of its visible services. The namespace
// need not exist. Its configurations are not counted.
func (r *Registry) NamespaceUsage(id string, visible naming.Visibility) api.Namespace {
	n, err := r.Namespace(id)
	out := api.Namespace{ID: id, Name: n.Name, Description: n.Description, Production: n.Production, Created: err == nil}
	var held consistency.Usage
	if visible.ShowsAll() {
		t, _ := r.index.count(scope{namespace: id})
		held, _ = r.usage(id)
		out.Services = t[stateListed]
		for _, g := range r.cfg.Limits.gauges(held) {
			if used := float64(g.used) / float64(g.most); g.most > 0 && used > out.LimitUsed {
				out.Limit, out.LimitUsed = "limit-"+string(g.limit), used
			}
		}
	} else {
		for e := range r.index.entries(scope{namespace: id}) {
			if visible.Shows(e.key()) {
				st, _ := r.router.Stat(e.key())
				held = held.Plus(consistency.Usage{Instances: st.Instances, Bytes: st.Bytes})
				out.Services++
			}
		}
	}
	out.Instances, out.MetadataBytes = held.Instances, held.Bytes
	return out
}

// StoredServices returns the number of a namespace's services that have an instance or a record.
func (r *Registry) StoredServices(namespace string) int {
	held, _ := r.usage(namespace)
	return held.Services
}

// NamespacesWithServices returns the sorted ids of the namespaces that list a service.
func (r *Registry) NamespacesWithServices() []string { return r.index.namespaceIDs() }

// instanceKB is about the memory of an instance without metadata.
const instanceKB = 1

// LargestNamespaces returns at most limit namespaces, those first whose visible services take the most memory.
func (r *Registry) LargestNamespaces(limit int, visible naming.Visibility) []api.Namespace {
	out := []api.Namespace{}
	for _, id := range r.index.namespaceIDs() {
		if n := r.NamespaceUsage(id, visible); n.Services > 0 {
			out = append(out, n)
		}
	}
	size := func(n api.Namespace) int { return (n.Services+n.Instances)*instanceKB + n.MetadataBytes>>10 }
	slices.SortStableFunc(out, func(a, b api.Namespace) int { return cmp.Compare(size(b), size(a)) })
	return out[:min(len(out), limit)]
}

// LargestServices returns at most limit visible services, those first that take the most memory. Unless
// all are visible, it visits each entry of the index; see [index.largest].
func (r *Registry) LargestServices(limit int, visible naming.Visibility) []api.ServiceUsage {
	var largest []Position
	if visible.ShowsAll() && limit <= keptSizes {
		largest = r.index.largest(limit)
	} else {
		first := paging.NewFirst(limit, Position.compare)
		for e := range r.index.entries(scope{}) {
			if e.sizeKB() > 0 && visible.Shows(e.key()) {
				first.Add(Position{e.sizeKB(), e.key()})
			}
		}
		largest = first.Sorted()
	}
	out := []api.ServiceUsage{}
	for _, p := range largest {
		st, _ := r.router.Stat(p.Service)
		out = append(out, api.ServiceUsage{ServiceName: api.ServiceNameOf(p.Service), Instances: st.Instances, MetadataBytes: st.Bytes})
	}
	return out
}
