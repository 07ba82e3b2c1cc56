package adminapi

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/monitor/explain"
	"rollcall/server/internal/request/paging"
)

func explainRoutes() []route {
	return []route{
		call(endpoint.Explain, access.ReadService,
			"Why instances are in traffic, unhealthy, out of traffic or removed", getExplanations),
	}
}

func getExplanations(q *request, query api.ExplainQuery, _ none) (api.Explanations, error) {
	question, err := q.explainQuestion(query)
	if err != nil {
		return api.Explanations{}, err
	}
	out, err := q.Backend.Explainer.Explain(q.Context(), question)
	q.hideInProblems(out.Refused) // an error quotes them too
	if errors.Is(err, explain.ErrNoService) {
		err = q.noSuchService(question.Service)
	}
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeNotFound {
		e.Hint = cmp.Or(refusedHint(out.Refused), e.Hint)
		return out, e
	}
	if question.Service.Name != "" && question.After == "" && !question.Removed {
		all := q.problemsAbout(problem.Service(question.Service)).Items
		out.Problems = slices.DeleteFunc(all, func(p api.Problem) bool { return !problemapi.IsIncident(p.Code) })
	}
	out.Next = paging.Cursor(out.Next) // empty stays empty
	return out, err
}

// refusedHint lists the first refused registrations of an unknown service or address.
func refusedHint(refused []api.Problem) string {
	const most = 3
	var texts []string
	for _, p := range refused[:min(len(refused), most)] {
		texts = append(texts, p.Text)
	}
	if len(refused) > most {
		texts = append(texts, "rollcall status counts the others")
	}
	return strings.Join(texts, " | ")
}

// explainQuestion validates a query, and checks the caller's permission for its service.
func (q *request) explainQuestion(query api.ExplainQuery) (question explain.Question, err error) {
	question = explain.Question{Cluster: query.Cluster, Client: query.Client, Removed: query.Removed, Visible: q.Visible()}
	if query.Service == "" && query.Address == "" {
		return question, missingValue("service", "name a service, an address, or both", "the parameters service and address are missing")
	}
	question.Service, err = q.serviceScope(query.ServiceName, query.Address)
	if err != nil {
		return question, err
	}
	if err := selection.CheckExplain(query); err != nil {
		return question, err
	}
	question.Identified = q.Identified(access.WriteService, naming.AllVisible())
	if query.Client != "" {
		if err := q.RequireIdentifies(access.WriteService, question.Service); err != nil {
			return question, err
		}
		question.Visible = q.Identified(access.WriteService, question.Visible)
	}
	if query.Address != "" {
		a, _ := selection.ParseAddress(query.Address) // CheckExplain has read it
		question.Address = &a
	}
	question.Size, question.After, err = paging.Read[string](query.Page)
	return question, err
}
