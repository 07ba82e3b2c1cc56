package adminapi

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

// listChecks returns the state of the instances that the nodes probe.
func listChecks(q *request) (any, error) {
	svc := naming.ServiceKey{Namespace: q.Text("namespaceId", "")}
	if q.Text("serviceName", "") != "" {
		var err error
		if svc, err = q.service(); err != nil {
			return nil, err
		}
	}
	state := q.Word("state")
	if state != "" && !slices.Contains(api.CheckStates(), state) {
		return nil, web.BadValue("state", state, "one of "+strings.Join(api.CheckStates(), ", "))
	}
	out := q.Backend.Operator.Checks(q.Context(), svc)
	if state != "" {
		out.Checks = slices.DeleteFunc(out.Checks, func(c api.CheckState) bool { return c.State != state })
	}
	if visible := q.Visible(); visible != nil {
		out.Checks = slices.DeleteFunc(append([]api.CheckState{}, out.Checks...), func(c api.CheckState) bool {
			return !visible(naming.ServiceKey{Namespace: c.Namespace, Group: c.Group, Name: c.Service})
		})
	}
	return out, nil
}
