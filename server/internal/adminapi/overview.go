package adminapi

import (
	"rollcall/api"
	"rollcall/server/access"
)

func overviewRoutes() []route {
	return []route{
		call("GET", "overview", access.ReadOperator, "Problems with their remedies, counts, nodes, and the largest users; needs no quorum", getOverview, anytime),
		call("GET", "activity", access.ReadOperator, "Rate of changes and delay of pushes of this node in the last 15 minutes", getActivity, anytime),
		call("GET", "refusals", access.ReadOperator, "Callers that any node refused, or would refuse if it did not only observe", listRefusals, anytime),
	}
}

func getOverview(q *request, _, _ none) (api.Overview, error) {
	return q.Backend.Overview.Report(q.Context(), q.Visible()), nil
}

func getActivity(q *request, _, _ none) (api.Activity, error) {
	return q.Backend.Activity.Report(), nil
}

func listRefusals(q *request, _, _ none) (api.List[api.Refusal], error) {
	return q.Backend.Refusals.List(q.Context()), nil
}
