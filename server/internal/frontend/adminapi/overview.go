package adminapi

import (
	"errors"

	"rollcall/api"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/history"
)

func overviewRoutes() []route {
	return []route{
		call("GET", "overview", access.ReadOperator, "Problems with their fixes, counts, nodes, and the largest users; needs no quorum", getOverview, anytime),
		call("GET", "problems", access.ReadService, "Problems of all readable services and configurations, up to 10 seconds old", listProblems),
		call("GET", "service/problems", access.ReadService, "Problems of a service, up to 10 seconds old", serviceProblems),
		call("GET", "config/problems", access.ReadConfig, "Problems of a configuration, up to 10 seconds old", configProblems),
		call("PUT", "mute", access.WriteOperator, "Turn the warnings with a code, or those of one subject, into notices for some time", muteProblem),
		call("POST", "service/dismiss", access.WriteService, "End the problems of a service that was retired or scaled down", dismissOutage),
		call("GET", "activity", access.ReadOperator, "Rate of changes and delay of pushes of this node in the last 15 minutes", getActivity, anytime),
		call("GET", "refusals", access.ReadOperator, "Callers that any node refused, or would refuse if it did not only observe", listRefusals, anytime),
	}
}

func getOverview(q *request, _, _ none) (api.Overview, error) {
	o := q.Backend.Overview.Report(q.Context(), q.problemReader())
	for id, count := range q.Backend.Configs.Counts() {
		if lists := q.Backend.Accounts.MentionedConfigs(q.Caller(), id); lists != nil {
			keys, _ := q.Backend.Configs.Keys(q.Context(), appconfig.Filter{Namespace: id, Key: lists}) // the problem undecryptable reports an error
			count = len(keys)
		}
		o.Counts.Configurations += count
	}
	return o, nil
}

func dismissOutage(q *request, name api.ServiceName, _ none) (none, error) {
	svc, err := q.allowedService(name)
	if err == nil {
		err = q.Backend.Overview.Dismiss(q.Context(), svc)
	}
	if errors.Is(err, history.ErrNoOutage) {
		err = &api.Error{
			Code: api.CodeNotFound, Text: "service " + svc.Grouped() + " of namespace " + svc.Namespace + " has no outage to dismiss",
			Hint: "check the name, the group and the namespace: rollcall status lists no-instances, instances-lost and instances-restarting",
		}
	}
	return none{}, err
}

func getActivity(q *request, _, _ none) (api.Activity, error) {
	return q.Backend.Activity.Report(), nil
}

func listRefusals(q *request, _, _ none) (api.List[api.Refusal], error) {
	return q.Backend.Refusals.List(q.Context()), nil
}
