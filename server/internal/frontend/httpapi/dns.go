package httpapi

import (
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/agent"
)

// domNames lists the names of services by namespace.
func (s *Server) domNames(q *request) (any, error) {
	keys := q.registry.Search(naming.Search{Visible: q.pass.Visible()})
	name := func(k naming.ServiceKey) string { return k.Name }
	if !agent.Of(web.Agent(q.Request)).NamesAsList {
		return object("count", len(keys), "doms", byNamespace(keys, name)), nil
	}
	names := []string{}
	for _, k := range keys {
		if k.Namespace == naming.DefaultNamespace {
			names = append(names, k.Name)
		}
	}
	return object("count", len(names), "doms", names), nil
}

func (s *Server) domList(q *request) (any, error) {
	svc := naming.ServiceKey{Namespace: q.Text("namespaceId", naming.DefaultNamespace), Group: naming.DefaultGroup, Name: q.Text("dom", "")}
	if group, name, ok := naming.SplitGrouped(svc.Name); ok && group != "" && name != "" {
		svc.Group, svc.Name = group, name
	}
	if err := naming.CheckKey(svc); err != nil {
		return nil, err
	}
	if err := q.pass.Allow(svc); err != nil {
		return nil, err
	}
	info, err := s.view(q, svc)
	if err != nil {
		return nil, err
	}
	return raw(wire.ServiceInfoDom(info)), nil
}
