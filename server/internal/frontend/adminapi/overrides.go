package adminapi

import (
	"cmp"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

func listOverrides(q *request, name api.ServiceName, _ none) (list api.List[api.AddressOverride], err error) {
	svc, err := q.allowedService(name)
	if err != nil {
		return list, err
	}
	all, err := q.Backend.Registry.Overrides(q.Context(), svc)
	list.Items, list.Total = []api.AddressOverride{}, len(all)
	for _, k := range slices.SortedFunc(maps.Keys(all), naming.InstanceKey.Compare) {
		o := all[k]
		shown := api.Override{Weight: o.Weight, Enabled: o.Enabled, Metadata: o.Metadata, Time: o.At}
		if o.Imported() {
			shown.By = o.By
		}
		if o.Until != nil {
			shown.Expires = *o.Until
		}
		if d := o.Drain(); d != nil {
			shown.Drain = &api.InstanceDrain{Since: d.Since, Until: d.Until}
		}
		list.Items = append(list.Items, api.AddressOverride{Address: k.Address(), Cluster: k.Cluster, Override: shown})
	}
	return list, err
}

func replaceOverride(q *request, name api.ServiceName, o api.AddressOverride) (none, error) {
	svc, err := q.allowedService(name)
	if err != nil {
		return none{}, err
	}
	a, err := selection.ParseInstance(o.Address)
	if err != nil {
		return none{}, err
	}
	k := naming.InstanceKey{Cluster: cmp.Or(o.Cluster, naming.DefaultCluster), Port: a.Port}
	if k.IP, err = naming.RegisteredIP(q.Backend.Registry, svc, a.IP, a.Port); err != nil {
		return none{}, err
	}
	change := naming.Change{Weight: o.Override.Weight, Enabled: o.Override.Enabled, Metadata: o.Override.Metadata}
	change.By = o.Override.By
	return none{}, q.Backend.Registry.ReplaceOverride(q.Context(), svc, k, change)
}
