package adminapi

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func checkStateRoutes() []route {
	return []route{
		formStyle(inQuery, endpoint.ListChecks, access.ReadService, "The states of health checks", listChecks),
	}
}

// listChecks returns the state of the instances that the nodes probe.
func listChecks(q *request, query endpoint.ChecksQuery) (api.Checks, error) {
	svc := naming.ServiceKey{Namespace: orDefault(query.Namespace, "")}
	if orDefault(query.Service, "") != "" {
		var err error
		if svc, err = q.formService(query.Namespace, query.Group, query.Service); err != nil {
			return api.Checks{}, err
		}
	}
	state := strings.TrimSpace(query.State)
	if state != "" && !slices.Contains(api.CheckStates(), state) {
		return api.Checks{}, web.BadValue("state", state, "one of "+strings.Join(api.CheckStates(), ", "))
	}
	out := q.Backend.Operator.Checks(q.Context(), svc)
	if state != "" {
		out.Checks = slices.DeleteFunc(out.Checks, func(c api.CheckState) bool { return c.State != state })
	}
	if visible := q.Visible(); !visible.ShowsAll() {
		out.Checks = slices.DeleteFunc(append([]api.CheckState{}, out.Checks...), func(c api.CheckState) bool {
			return !visible.Shows(naming.ServiceKey{Namespace: c.Namespace, Group: c.Group, Name: c.Service})
		})
	}
	return out, nil
}
