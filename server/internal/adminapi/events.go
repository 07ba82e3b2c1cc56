package adminapi

import (
	"rollcall/api"
	"rollcall/server/access"
)

// eventsPath is served also while lists are incomplete: events are needed most after a crash.
const eventsPath = "events"

func eventRoutes() []route {
	return []route{
		call("GET", eventsPath, access.ReadService, "Events of all nodes with their causes, newest first", listEvents),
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
