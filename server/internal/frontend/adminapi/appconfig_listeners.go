package adminapi

import (
	"net/netip"
	"slices"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/delivery"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/paging"
)

func listenerRoutes() []route {
	return []route{
		call(endpoint.ListListeners, access.ReadConfig,
			"Listeners of a configuration on all nodes, and whether each has its content", listListeners),
		call(endpoint.ListListened, access.ReadConfig,
			"Configurations that the clients at an address listen to; namespace=* lists all namespaces", listListened),
		call(endpoint.WaitForListeners, access.ReadConfig,
			"Wait until every listener has confirmed some configurations", waitForListeners),
	}
}

// listenerPage returns the selection of a page.
func listenerPage(p api.Page) (sel delivery.Selection, err error) {
	sel.Size, sel.After, err = paging.Read[delivery.Position](p)
	return sel, err
}

func listenerList(f *delivery.Found, total int) api.List[api.ConfigListener] {
	list := api.List[api.ConfigListener]{Items: f.Items, Total: total, Missing: f.Missing}
	if f.Next != nil {
		list.Next = paging.Cursor(*f.Next)
	}
	return list
}

func listListeners(q *request, asked api.ConfigListenersQuery, _ none) (out api.ConfigListeners, err error) {
	k, err := q.allowedConfig(asked.ConfigName)
	if err != nil {
		return out, err
	}
	sel, err := listenerPage(asked.Page)
	if err != nil {
		return out, err
	}
	sel.Pending = asked.Pending
	f := q.Backend.Listeners.Find(q.Context(), []naming.ServiceKey{k}, sel)
	sum := f.Summaries[k]
	answered := len(f.Missing)+len(f.Uncertain) == 0
	out = api.ConfigListeners{
		List: listenerList(&f, sum.Pending), Complete: answered && sum.Pending == 0 && len(f.Unknown) == 0,
		Current: sum.Current, Pending: sum.Pending, Uncertain: f.Uncertain, Number: sum.Last, UnknownNodes: f.Unknown,
	}
	if !asked.Pending {
		out.Total += sum.Current
	}
	if answered && sum.Last == 0 && sum.Current+sum.Pending == 0 {
		return out, noSuchConfig(k)
	}
	return out, nil
}

func listListened(q *request, asked api.AddressListenersQuery, _ none) (list api.List[api.ConfigListener], err error) {
	sel, err := listenerPage(asked.Page)
	if err != nil {
		return list, err
	}
	ip, err := netip.ParseAddr(naming.WithoutBrackets(asked.Address))
	if err != nil {
		return list, badValue("address", "send an IP address without a port", "parameter address is %q", web.Printable(asked.Address))
	}
	filter, err := q.configsIn(asked.Namespace, "", "")
	if err != nil {
		return list, err
	}
	if err := q.RequireIdentifies(access.WriteConfig, naming.ServiceKey{Namespace: filter.Namespace}); err != nil {
		return list, err
	}
	filter.Visible = q.Identified(access.WriteConfig, filter.Visible)
	sel.Address, sel.Present = ip.Unmap().String(), true
	all, missing := q.Backend.Listeners.ListenedBy(q.Context(), sel.Address, filter.Namespace, filter.Visible)
	var keys []naming.ServiceKey
	total := 0
	for _, l := range all {
		// The first key may have no further listener, and one more than a page shows that there is a next one.
		if total += l.Clients; l.Key.Compare(sel.After.Key) >= 0 && len(keys) < sel.Size+2 {
			keys = append(keys, l.Key)
		}
	}
	f := q.Backend.Listeners.Find(q.Context(), keys, sel)
	f.Missing = slices.Compact(slices.Sorted(slices.Values(slices.Concat(missing, f.Missing, f.Uncertain))))
	return listenerList(&f, total), nil
}
