package adminapi

import (
	"cmp"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/monitor/events"
)

func eventRoutes() []route {
	return []route{
		// It does not wait for complete lists: events are needed most after a crash.
		call(endpoint.ListEvents, access.LoggedIn,
			"Events of all nodes with their causes, newest first; needs the permission to read a service or a configuration",
			listEvents),
	}
}

func listEvents(q *request, query api.EventQuery, _ none) (api.Events, error) {
	k := naming.ServiceKey{Namespace: cmp.Or(query.Namespace, naming.DefaultNamespace), Group: cmp.Or(query.Group, naming.DefaultGroup)}
	var err error
	switch {
	case query.Service != "":
		k.Name = query.Service
		if err = naming.CheckKey(k); err == nil {
			err = q.Require(access.ReadService, k)
		}
	case query.DataID == api.AllConfigs:
		err = q.requireConfigEvents(naming.ServiceKey{})
	case query.DataID != "":
		k.Name = query.DataID
		err = q.requireConfigEvents(k)
	default:
		err = q.requireEvents("")
	}
	if err != nil {
		return api.Events{}, err
	}
	reader := events.Reader{
		Services: q.Visible(), Configs: q.Backend.Accounts.MentionedConfigs(q.Caller(), ""),
		Identified: q.Identified(access.WriteService, naming.AllVisible()),
	}
	page, err := q.Backend.Events.QueryWithConfigs(q.Context(), query, reader)
	q.Backend.Applications.Name(q.Context(), &page)
	return page, err
}

// requireEvents returns an error unless the caller may read a service or a configuration of a namespace;
// empty: of any.
func (q *request) requireEvents(namespace string) error {
	k := naming.ServiceKey{Namespace: namespace}
	if q.Caller().May(access.ReadConfig, k) {
		return nil
	}
	return q.Require(access.ReadService, k)
}

func (q *request) requireConfigEvents(k naming.ServiceKey) error {
	if q.Backend.Accounts.MentionsConfig(q.Caller(), k) {
		return nil
	}
	return q.Require(access.ReadConfig, k)
}
