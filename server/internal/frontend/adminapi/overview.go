package adminapi

import (
	"errors"
	"math"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/history"
)

func overviewRoutes() []route {
	return []route{
		call(endpoint.GetOverview, access.LoggedIn,
			"Problems with their fixes and counts; with operator read also nodes and the largest users. Needs no quorum",
			getOverview, anytime),
		call(endpoint.ListProblems, access.LoggedIn,
			"Problems of readable or writable services and of readable configurations, up to 10 seconds old", listProblems),
		call(endpoint.ListServiceProblems, access.LoggedIn,
			"Problems of a service that the caller may read or write, up to 10 seconds old", serviceProblems),
		call(endpoint.ListConfigProblems, access.ReadConfig,
			"Problems of a configuration, up to 10 seconds old", configProblems),
		call(endpoint.Mute, access.WriteService,
			"Turn warnings into notices for some time; those that concern no writable service need operator write", muteProblem),
		call(endpoint.DismissOutage, access.WriteService,
			"End the problems of a service that was retired or scaled down", dismissOutage),
		call(endpoint.GetActivity, access.ReadOperator,
			"Rate of changes and delay of pushes of this node in the last 15 minutes", getActivity, anytime),
		call(endpoint.ListRefusals, access.ReadOperator,
			"Callers that any node refused, or would refuse if it did not only observe", listRefusals, anytime),
	}
}

func getOverview(q *request, _, _ none) (api.Overview, error) {
	reader := q.problemReader()
	if q.Has(access.ReadOperator, naming.ServiceKey{}) {
		o := q.Backend.Overview.Report(q.Context(), reader)
		o.Counts.Configurations = q.countListedConfigs()
		o.Counts.Services += q.countExpiredInOutage("")
		return o, nil
	}
	if err := q.RequireLists(); err != nil {
		return api.Overview{}, err
	}
	counts := api.Counts{Configurations: q.countListedConfigs(), Services: q.countExpiredInOutage("")}
	for _, n := range q.Backend.Registry.LargestNamespaces(math.MaxInt, q.Visible()) {
		counts.Namespaces, counts.Services, counts.Instances = counts.Namespaces+1, counts.Services+n.Services, counts.Instances+n.Instances
	}
	return q.Backend.Overview.PartialReport(q.Context(), reader, counts), nil
}

// countExpiredInOutage counts the services that the list shows only because of their outage; an empty namespace stands for all.
func (q *request) countExpiredInOutage(namespace string) (total int) {
	visible := q.Visible()
	for k := range q.Backend.Overview.Outages() {
		if (namespace == "" || k.Namespace == namespace) && visible.Shows(k) && q.Backend.Registry.Unlisted(k) {
			total++
		}
	}
	return total
}

func (q *request) countListedConfigs() (total int) {
	for id, count := range q.Backend.Configs.Counts() {
		if lists := q.Backend.Accounts.MentionedConfigs(q.Caller(), id); !lists.ShowsAll() {
			// The problem undecryptable reports an error.
			keys, _ := q.Backend.Configs.Keys(q.Context(), appconfig.Filter{Namespace: id, Visible: lists})
			count = len(keys)
		}
		total += count
	}
	return total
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
