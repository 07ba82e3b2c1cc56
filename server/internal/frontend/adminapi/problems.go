package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/text/nearest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/monitor/overview"
)

// problemReader selects the services that the caller may read or write, and the configurations that it may list.
func (q *request) problemReader() overview.Reader {
	caller := q.Caller()
	readable := q.Visible()
	reader := overview.Reader{Services: readable, Configs: q.Backend.Accounts.MentionedConfigs(caller, "")}
	if !readable.ShowsAll() {
		reader.Services = naming.VisibleIf(func(k naming.ServiceKey) bool {
			return readable.Shows(k) || caller.May(access.WriteService, k)
		})
	}
	return reader
}

func listProblems(q *request, _, _ none) (api.List[api.Problem], error) {
	if err := q.RequireLists(); err != nil {
		return api.List[api.Problem]{}, err
	}
	reader := q.problemReader()
	all := q.Backend.Overview.Latest.Readable(reader)
	partial := !reader.Services.ShowsAll() || !reader.Configs.ShowsAll()
	return api.List[api.Problem]{Items: all, Total: len(all), Partial: partial}, nil
}

func serviceProblems(q *request, name api.ServiceName, _ none) (api.List[api.Problem], error) {
	k, err := q.allowedService(name)
	if err == nil && !q.Caller().May(access.WriteService, k) {
		err = q.Require(access.ReadService, k)
	}
	if err = cmp.Or(err, q.RequireLists()); err != nil {
		return api.List[api.Problem]{}, err
	}
	return q.problemsAbout(problem.Service(k)), nil
}

func configProblems(q *request, name api.ConfigName, _ none) (api.List[api.Problem], error) {
	k, err := q.allowedConfig(name)
	if err != nil {
		return api.List[api.Problem]{}, err
	}
	return q.problemsAbout(problem.Config(k)), nil
}

func (q *request) problemsAbout(subject problem.Subject) api.List[api.Problem] {
	all := q.Backend.Overview.Latest.About(subject, q.problemReader())
	return api.List[api.Problem]{Items: all, Total: len(all)}
}

// muteScope returns the filter for the subjects whose mutes a request may change; nil: all.
func (q *request) muteScope(r api.MuteRequest, subject naming.ServiceKey, operator bool) func(problem.Subject) bool {
	if operator && (r.Subject != "" || r.Namespace+r.Group == "") {
		return nil
	}
	return func(s problem.Subject) bool {
		k := s.Key
		selected := k == subject
		if r.Subject == "" {
			selected = cmp.Or(r.Namespace, k.Namespace) == k.Namespace && cmp.Or(r.Group, k.Group) == k.Group
		}
		return selected && (operator || k.Name != "" && !s.Config && q.Has(access.WriteService, k))
	}
}

func muteProblem(q *request, _ none, r api.MuteRequest) (api.Mute, error) {
	if problemapi.Rank(r.Code) < 0 {
		code := naming.Clip(string(r.Code))
		hint := "the nearest is " + nearest.Name(code, problem.Names()) + "; rollcall status shows the code of each problem"
		return api.Mute{}, badValue("code", hint, "code is %q: it must be the code of a problem", code)
	}
	if severity := problemapi.SeverityOf(r.Code); severity != api.SeverityWarning {
		return api.Mute{}, badValue("code", "rollcall status shows its fix",
			"%s has the severity %s, and only warnings can be muted", r.Code, severity)
	}
	lasts, err := time.ParseDuration(r.For)
	if err != nil || lasts != 0 && lasts < time.Second {
		return api.Mute{}, badValue("for", "use a value such as 72h, or 0 to end the mute",
			"for is %q: it must be a duration of at least 1s", naming.Clip(r.For))
	}
	subject := naming.ServiceKey{
		Namespace: cmp.Or(r.Namespace, naming.DefaultNamespace), Group: cmp.Or(r.Group, naming.DefaultGroup), Name: r.Subject,
	}
	operator := q.Has(access.WriteOperator, naming.ServiceKey{})
	if !operator && r.Subject != "" {
		if err := q.Allow(subject); err != nil {
			return api.Mute{}, err
		}
	}
	m, err := q.Backend.Overview.Mute(q.Context(), q.problemReader(), q.muteScope(r, subject, operator), r.Code, subject, lasts)
	switch {
	case errors.Is(err, overview.ErrNoWarning) && r.Subject != "":
		return m, &api.Error{
			Code: api.CodeNotFound, Hint: "check the name, the group and the namespace; rollcall status shows the warnings",
			Text: fmt.Sprintf("%q is neither a service in the namespace %q nor the subject of a warning %s",
				naming.Clip(r.Subject), naming.Clip(subject.Namespace), r.Code),
		}
	case errors.Is(err, overview.ErrNoWarning):
		hint := "a mute applies only to the warnings that rollcall status shows now"
		if !operator {
			hint += ", and without the role operator only to those of services that you may write"
		}
		return m, &api.Error{Code: api.CodeNotFound, Text: fmt.Sprintf("there is no warning %s to mute", r.Code), Hint: hint}
	case errors.Is(err, overview.ErrNotMuted) && r.Subject != "":
		return m, &api.Error{
			Code: api.CodeNotFound, Hint: "check the name, the group and the namespace; rollcall audit --kind mute lists the mutes",
			Text: fmt.Sprintf("there is no mute of %s for %q in the namespace %q", r.Code, naming.Clip(r.Subject), naming.Clip(subject.Namespace)),
		}
	case errors.Is(err, overview.ErrNotMuted):
		const hint = "it may have expired; rollcall status marks the muted warnings"
		return m, &api.Error{Code: api.CodeNotFound, Text: fmt.Sprintf("there is no mute of %s", r.Code), Hint: hint}
	}
	return m, err
}
