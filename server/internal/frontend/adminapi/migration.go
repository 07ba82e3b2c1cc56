package adminapi

import (
	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

func migrationRoutes() []route {
	return []route{
		call(endpoint.GetLimits, access.LoggedIn, "The limits of this node for registrations", readLimits),
		call(endpoint.GetBaseline, access.ReadService,
			"What rollcall migrate last found equal in a namespace; without one, among the users (admin)", readBaseline),
		call(endpoint.ReplaceBaseline, access.WriteService,
			"Replace or remove a baseline of rollcall migrate", replaceBaseline),
	}
}

func readLimits(q *request, _, _ none) (api.Limits, error) { return q.Backend.Registry.Limits(), nil }

// allowBaseline requires the permission for all that a baseline describes.
func (q *request) allowBaseline(at api.BaselineQuery) error {
	if at.Namespace == "" {
		return q.Require(access.Admin, naming.ServiceKey{})
	}
	if err := naming.CheckNamespace(at.Namespace); err != nil {
		return err
	}
	return q.Allow(naming.ServiceKey{Namespace: at.Namespace, Group: "*", Name: "*"})
}

func readBaseline(q *request, at api.BaselineQuery, _ none) (b api.Baseline, err error) {
	if err := q.allowBaseline(at); err != nil {
		return b, err
	}
	b.Entries, err = q.Backend.Baselines.Get(q.Context(), at.Namespace)
	if at.Namespace == "" {
		b.Passwords = q.Backend.Accounts.PasswordDigests()
	}
	return b, err
}

func replaceBaseline(q *request, at api.BaselineQuery, b api.Baseline) (none, error) {
	if err := q.allowBaseline(at); err != nil {
		return none{}, err
	}
	if at.Namespace != "" && len(b.Entries) > 0 && !q.namespaceExists(at.Namespace) {
		return none{}, q.noSuchNamespace(at.Namespace)
	}
	return none{}, q.Backend.Baselines.Replace(q.Context(), at.Namespace, b.Entries)
}
