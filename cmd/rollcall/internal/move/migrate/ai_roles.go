package migrate

import (
	"context"
	"slices"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/account"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// checkCopiedRoles is [run.checkRole] for the rules that a previous run has copied, in a run that reads no accounts
// of the source.
func (r *run) checkCopiedRoles(ctx context.Context) error {
	if len(r.catalogs) == 0 {
		return nil
	}
	roles, err := r.Rollcall.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{})
	if err != nil {
		return err
	}
	stored, err := r.Rollcall.Call(ctx, endpoint.GetBaseline, api.BaselineQuery{}, nil)
	if err != nil {
		return err
	}
	base := &baseline{stored: stored.Entries, used: make(map[string]string)} // not saved, since most of it stays unused
	for _, role := range roles {
		isOwn := func(rule api.Rule) bool { return !base.wasSynced(ruleItem(role.Name, rule)...) }
		r.checkRole(role.Name, slices.DeleteFunc(role.Rules, isOwn))
	}
	return nil
}

// checkRole reports the rules of a role of Nacos 3.3 that open the API of MCP servers or agents only in Rollcall,
// which checks the permissions for their configurations.
func (r *run) checkRole(name string, rules []api.Rule) {
	parsed := make([]account.Rule, len(rules))
	for n, rule := range rules {
		parsed[n], _ = account.ParseRule(rule.Resource, rule.Action) // an invalid one covers nothing
	}
	for namespace, entries := range r.catalogs {
		for n, rule := range rules {
			at := slices.IndexFunc(entries, func(e published.Entry) bool {
				return gains(parsed[n], parsed, e, false) || gains(parsed[n], parsed, e, true)
			})
			if at < 0 {
				continue
			}
			r.find(Subject{kindUsers, namespace, "role " + name}, ResultDifferent,
				"its rule "+rule.Action+" "+rule.Resource+" opens the API of MCP servers or agents in Rollcall, "+
					"and not in Nacos, such as for the "+entries[at].Name,
				"in Nacos, replace the rule with rules for single groups, or give the role "+rule.Action+" on "+
					namespace+":*:ai/* if it may have them; then repeat the command without -n")
		}
	}
}

// gains reports whether a rule allows an action on a configuration of an entry, which all rules of its role do not
// allow on the entry in Nacos.
func gains(rule account.Rule, all []account.Rule, e published.Entry, write bool) bool {
	keys := []naming.ServiceKey{e.Index}
	for _, version := range e.Versions {
		keys = append(keys, e.Parts(version)...)
	}
	inNacos := naming.ServiceKey{Namespace: e.Index.Namespace, Group: naming.DefaultGroup, Name: e.BareName}
	isCovered := func(k naming.ServiceKey) bool { return rule.Covers(account.KindConfig, k, write) }
	allows := func(other account.Rule) bool { return other.Covers(account.KindAI, inNacos, write) }
	return slices.ContainsFunc(keys, isCovered) && !slices.ContainsFunc(all, allows)
}
