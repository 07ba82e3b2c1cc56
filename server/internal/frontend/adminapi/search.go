package adminapi

import (
	"cmp"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/monitor/search"
)

func searchRoutes() []route {
	return []route{
		call(endpoint.Search, access.LoggedIn,
			"The best matches among services, configurations, hosts, instances, clients and nodes that the "+
				"caller may read, also removed ones", searchAll),
	}
}

func searchAll(q *request, asked api.SearchQuery, _ none) (out api.SearchResult, err error) {
	query := search.Query{
		Text: strings.TrimSpace(asked.Text), Namespace: cmp.Or(asked.Namespace, naming.DefaultNamespace),
		Services: q.Visible(), Configs: q.Backend.Accounts.ListedConfigs(q.Caller(), ""),
		Operator: q.Has(access.ReadOperator, naming.ServiceKey{}),
	}
	query.Listened = q.Identified(access.WriteConfig, query.Configs)
	switch {
	case query.Text == "":
		return out, missingValue("q", "send a part of a name, or an address", "parameter q is blank")
	case len(query.Text) > maxSearchBytes:
		return out, tooLong("q", maxSearchBytes, "search for a shorter text",
			"parameter q has %d bytes: the limit is %d", len(query.Text), maxSearchBytes)
	}
	if err := cmp.Or(naming.CheckNamespace(query.Namespace), q.RequireLists()); err != nil {
		return out, err
	}
	return q.Backend.Search.Find(q.Context(), query)
}
