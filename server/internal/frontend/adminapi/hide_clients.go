package adminapi

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/service/instances"
)

// hideClients removes from a result what identifies clients, as far as [access.Pass.Identifies] demands it. Events and
// explanations are not among the cases: their packages hide clients before they filter and word them.
func (q *request) hideClients(result any) {
	switch r := result.(type) {
	case *api.List[api.Subscriber]:
		if !q.Identifies(access.WriteService, q.named("service")) {
			keepOnlyCount(r)
		}
	case *api.ConfigListeners:
		if !q.Identifies(access.WriteConfig, q.named("dataId")) {
			keepOnlyCount(&r.List)
		}
	case *api.ConfigProgress:
		for n, item := range r.Items {
			if len(item.Listeners) > 0 && !q.Identifies(access.WriteConfig, item.Listeners[0].ConfigKey()) {
				r.Items[n].Listeners, r.Items[n].ClientsHidden = nil, true
			}
		}
	case *api.Holders:
		q.hideHolders(r)
	case *api.HoldersProgress:
		q.hideHolders(&r.Holders)
	case *api.Graph:
		r.Callers = q.hideCallers(r.Callers)
	case *api.Map:
		q.hideApplications(r)
	case *api.List[api.Instance]:
		for n := range r.Items {
			if !q.identifiesClientsOf(r.Items[n].ServiceName) {
				instances.HidePublishers(&r.Items[n])
			}
		}
	case *api.List[api.Problem]:
		q.hideInProblems(r.Items)
	case *api.Overview:
		q.hideInProblems(r.Problems)
		q.hideInProblems(r.Notices)
	}
}

// named returns the service or configuration that a parameter of the request names.
func (q *request) named(parameter string) naming.ServiceKey {
	return naming.ServiceKey{
		Namespace: cmp.Or(q.Params["namespace"], naming.DefaultNamespace), Group: cmp.Or(q.Params["group"], naming.DefaultGroup),
		Name: q.Params[parameter],
	}
}

func (q *request) identifiesClientsOf(service api.ServiceName) bool {
	return q.Identifies(access.WriteService, service.ServiceKey())
}

// keepOnlyCount also removes the cursor, which has the address of a client.
func keepOnlyCount[T any](list *api.List[T]) {
	list.Items, list.Next, list.ClientsHidden = []T{}, "", true
}

func (q *request) hideHolders(h *api.Holders) {
	hides := func(service api.ServiceName) bool {
		hidden := !q.identifiesClientsOf(service)
		h.ClientsHidden = h.ClientsHidden || hidden
		return hidden
	}
	h.Pending = slices.DeleteFunc(h.Pending, func(s api.Subscriber) bool { return hides(s.ServiceName) })
	h.Ignoring = slices.DeleteFunc(h.Ignoring, func(s api.Subscriber) bool { return hides(s.ServiceName) })
	h.Pollers = slices.DeleteFunc(h.Pollers, func(p api.Poller) bool { return hides(p.ServiceName) })
	for n, o := range h.Obstacles {
		if text := o.TextMessage.Decode(); h.ClientsHidden && message.HideClients(text) {
			h.Obstacles[n].Text, h.Obstacles[n].TextMessage = message.Text(text), text.Encode()
		}
	}
}

// hideCallers merges the applications and addresses that call a service into one neighbor. Services keep their names,
// because the caller may read them.
func (q *request) hideCallers(all []api.Neighbor) []api.Neighbor {
	shown, merged := []api.Neighbor{}, make(map[api.ServiceName]int)
	for _, n := range all {
		if n.Kind == api.NeighborService || q.identifiesClientsOf(n.Of) {
			shown = append(shown, n)
			continue
		}
		if _, found := merged[n.Of]; !found {
			merged[n.Of] = len(shown)
			shown = append(shown, api.Neighbor{Kind: api.NeighborHidden, Name: api.Hidden, Depth: n.Depth, Of: n.Of})
		}
		shown[merged[n.Of]].Clients += n.Clients
	}
	return shown
}

// hideApplications removes edges from applications, and the applications that then have none. The vertices of
// services still count their clients.
func (q *request) hideApplications(m *api.Map) {
	service, calls := q.named("service"), make(map[int]bool)
	m.Edges = slices.DeleteFunc(m.Edges, func(e api.Edge) bool {
		service.Group, service.Name = m.Vertices[e.To].Group, m.Vertices[e.To].Name
		hidden := m.Vertices[e.From].Kind != api.NeighborService && !q.Identifies(access.WriteService, service)
		m.ClientsHidden, calls[e.From] = m.ClientsHidden || hidden, calls[e.From] || !hidden
		return hidden
	})
	shown, position := []api.Vertex{}, make([]int, len(m.Vertices))
	for n, v := range m.Vertices {
		if v.Kind == api.NeighborService || calls[n] {
			position[n], shown = len(shown), append(shown, v)
		}
	}
	for n, e := range m.Edges {
		m.Edges[n].From, m.Edges[n].To = position[e.From], position[e.To]
	}
	m.Vertices = shown
}

func (q *request) hideInProblems(all []api.Problem) {
	for n := range all {
		p := &all[n]
		write, k := access.WriteService, naming.ServiceKey{Namespace: p.Namespace, Group: p.Group, Name: p.Service}
		if p.DataID != "" {
			write, k.Name = access.WriteConfig, p.DataID
		}
		if q.Identifies(write, k) {
			continue
		}
		if text := p.TextMessage.Decode(); message.HideClients(text) {
			p.Text, p.TextMessage, p.Subject = message.Text(text), text.Encode(), ""
		}
		if fix := p.RemedyMessage.Decode(); message.HideClients(fix) {
			p.Remedy, p.RemedyMessage = message.Text(fix), fix.Encode()
		}
	}
}
