package adminapi

import (
	"rollcall/api"
	"rollcall/server/access"
)

func eventRoutes() []route {
	return []route{
		// Events are needed most after a crash.
		call("GET", "events", access.ReadService, "Events of all nodes with their causes, newest first", listEvents, withoutLists),
	}
}

func listEvents(q *request, query api.EventQuery, _ none) (api.Events, error) {
	if query.Service != "" {
		if _, err := q.allowedService(query.ServiceName); err != nil {
			return api.Events{}, err
		}
	}
	return q.Backend.Events.Query(q.Context(), query, q.Visible())
}
