package adminapi

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/nearest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func listRoles(q *request, query endpoint.AccountsQuery) ([]api.Role, error) {
	roles, err := accountList((*access.Guard).Roles)(q, query)
	known := q.namespaceIDs(q.Backend.Configs.Counts())
	for n, role := range roles {
		roles[n].UnknownNamespaces = q.unknownNamespaces(known, role.Rules...)
	}
	return roles, err
}

// unknownNamespaces returns the namespaces of rules that are not among the known ones, each with the likely intention.
func (q *request) unknownNamespaces(known []string, rules ...api.Rule) (out []api.UnknownNamespace) {
	for _, rule := range rules {
		id := account.NamespaceOf(rule.Resource)
		listed := slices.ContainsFunc(out, func(u api.UnknownNamespace) bool { return u.ID == id })
		if listed || strings.Contains(id, "*") || slices.Contains(known, id) {
			continue
		}
		unknown := api.UnknownNamespace{ID: id, Suggestion: nearest.Typo(id, known, 2)}
		created := q.Backend.Registry.Namespaces()
		if n := slices.IndexFunc(created, func(n naming.Namespace) bool { return strings.EqualFold(n.Name, id) }); n >= 0 {
			unknown.Suggestion = created[n].ID
		}
		out = append(out, unknown)
	}
	return out
}

func addRule(q *request, r endpoint.NewRule) (plainText, error) {
	err := q.decide(consistency.Everything, func(tx *consistency.Tx) error {
		return q.Backend.Accounts.AddRule(q.Context(), tx, r.Role, r.Resource, r.Action)
	})
	if err != nil {
		return "", err
	}
	known := q.namespaceIDs(q.Backend.Configs.Counts())
	for _, unknown := range q.unknownNamespaces(known, api.Rule{Resource: r.Resource}) {
		q.w.Header().Set(web.WarningHeader, unknown.Warning())
	}
	return done, nil
}

// removeRules removes one rule of a role, or the whole role.
func removeRules(q *request, at endpoint.RuleRemoval) (plainText, error) {
	accounts := q.Backend.Accounts
	rule := api.Rule{Resource: orDefault(at.Resource, ""), Action: orDefault(at.Action, "")}
	return done, q.withdraw(at, func(tx *consistency.Tx) error {
		ctx := q.Context()
		if rule == (api.Rule{}) {
			if err := accounts.HasOwnRole(at.Role); err != nil {
				return err
			}
			return accounts.DeleteRole(ctx, tx, at.Role)
		}
		if err := accounts.HasRule(at.Role, rule); err != nil {
			return err
		}
		return accounts.RemoveRule(ctx, tx, at.Role, rule.Resource, rule.Action)
	})
}
