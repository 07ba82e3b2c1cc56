package adminapi

import (
	"rollcall/api"
	"rollcall/server/access"
)

func overviewRoutes() []route {
	return []route{
		call("GET", "overview", access.ReadOperator, "Problems with their remedies, counts, nodes, and the largest users; needs no quorum", getOverview, anytime),
	}
}

func getOverview(q *request, _, _ none) (api.Overview, error) {
	return q.Backend.Overview.Report(q.Context(), q.Visible()), nil
}
