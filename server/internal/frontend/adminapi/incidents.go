package adminapi

import (
	"cmp"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func incidentRoutes() []route {
	return []route{
		call(endpoint.GetTimeline, access.ReadService,
			"Healthy instances in traffic over an hour or a day, with publications, drains, restarts and new versions",
			showTimeline),
		call(endpoint.ListServiceConfigs, access.ReadService,
			"Configurations that the processes of a service listen to", listServiceConfigs),
		call(endpoint.GetMap, access.ReadService,
			"Services of a namespace with their problems, and who subscribes to whom", showMap),
	}
}

func showTimeline(q *request, query api.TimelineQuery, _ none) (api.Timeline, error) {
	svc, err := q.allowedService(query.ServiceName)
	if err != nil {
		return api.Timeline{}, err
	}
	period := cmp.Or(query.Period, api.PeriodHour)
	if period != api.PeriodHour && period != api.PeriodDay {
		return api.Timeline{}, badValue("period", "send hour or day", "parameter period is %q", web.Printable(period))
	}
	return q.Backend.Recipients.Timeline(q.Context(), svc, period, q.problemReader().Configs), nil
}

func listServiceConfigs(q *request, name api.ServiceName, _ none) (list api.List[api.ServiceConfig], err error) {
	svc, err := q.allowedService(name)
	if err != nil {
		return list, err
	}
	all, missing := q.Backend.Recipients.Listened(q.Context(), svc)
	list.Items, list.Missing = []api.ServiceConfig{}, missing
	for _, c := range all {
		if q.Backend.Accounts.ListsConfig(q.Caller(), c.ConfigKey()) {
			list.Items = append(list.Items, c)
		}
	}
	list.Total = len(list.Items)
	return list, nil
}

func showMap(q *request, query api.MapQuery, _ none) (api.Map, error) {
	namespace := cmp.Or(query.Namespace, naming.DefaultNamespace)
	if err := naming.CheckNamespace(namespace); err != nil {
		return api.Map{}, err
	}
	if err := q.Allow(naming.ServiceKey{Namespace: namespace}); err != nil {
		return api.Map{}, err
	}
	problems := q.Backend.Overview.Latest.OfServices()
	m := q.Backend.Clients.Map(q.Context(), namespace, q.VisibleIn(namespace, ""), func(k naming.ServiceKey) api.Vertex {
		row := q.Backend.Registry.ServiceRow(k)
		return api.Vertex{
			Kind: api.NeighborService, Name: k.Name, Group: k.Group, Instances: row.Instances, InTraffic: *row.InTraffic,
			Problems: problems[k],
		}
	})
	if len(m.Vertices) == 0 && !q.namespaceExists(namespace) {
		return m, q.noSuchNamespace(namespace)
	}
	return m, nil
}
