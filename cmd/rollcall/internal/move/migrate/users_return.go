package migrate

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/naming"
)

const (
	linkUser      = "link" // as the manual calls it
	removeAtNacos = "remove it at the Nacos server"
	notRestored   = "it was removed at the Nacos server, and is left out"
)

// runsRollcall reports whether a role is for the operation of Rollcall. Nacos cannot grant such a role.
func runsRollcall(role string) bool {
	return role == account.RoleAdmin || role == account.RoleOperator || role == account.RoleMonitor
}

// returnUsers gives the users that Nacos has the roles and rules that they have here.
func (a *accountSync) returnUsers(ctx context.Context) {
	for name := range a.hashes {
		if a.removedHere(name) {
			a.find(userSubject(name), ResultDifferent, "it was removed in Rollcall", removeAtNacos)
		}
	}
	names, held := make(map[string]string), make(map[string]bool) // by the names of roles here
	for there, here := range a.knownRoles() {
		names[here] = there
	}
	for _, u := range a.users {
		if u.Name == linkUser && !u.Password {
			continue
		}
		_, exists := a.hashes[u.Name]
		if exists {
			a.base.markSynced(itemUser, u.Name)
		}
		switch s, synced := userSubject(u.Name), a.base.wasSynced(itemUser, u.Name); {
		case u.Disabled && exists:
			a.find(s, ResultDifferent, "it is disabled here, and Nacos cannot disable a user", removeAtNacos)
		case u.Disabled:
		case exists:
			a.comparePassword(u.Name)
			a.reportRevoked(u)
			for _, role := range u.Roles {
				held[role] = a.returnGrant(ctx, u.Name, role, cmp.Or(names[role], role)) || held[role]
			}
		case len(a.hashes) == 0:
			a.find(s, ResultNotice, "it is left out, because the Nacos server has no users", "")
		case synced:
			a.find(s, ResultNotice, notRestored, "")
		case slices.ContainsFunc(u.Roles, runsRollcall):
			a.find(s, ResultNotice, "it is left out, because it serves the operation of Rollcall", "")
		default:
			a.find(s, ResultDifferent, "Rollcall gives out no passwords",
				"create the user at the Nacos server, for an application with its token as the password, and run the command again")
		}
	}
	for name, role := range a.roles {
		if held[name] && !runsRollcall(name) {
			a.returnRules(ctx, role, cmp.Or(names[name], name))
		}
	}
}

func grantSubject(user, role string) Subject { return roleSubject(role + " of user " + user) }

func ruleSubject(role string, r api.Rule) Subject {
	return Subject{Kind: kindUsers, Name: "rule " + r.Action + " " + r.Resource + " of role " + role}
}

// reportRevoked reports the roles that a user has lost here, and still has at Nacos.
func (a *accountSync) reportRevoked(u api.User) {
	for _, name := range a.grants[u.Name] {
		role := cmp.Or(a.base.get(itemRole, name), name)
		if !slices.Contains(u.Roles, role) && a.base.wasSynced(itemGrant, u.Name, role) {
			a.find(grantSubject(u.Name, name), ResultDifferent, "it was removed in Rollcall", removeAtNacos)
		}
	}
}

// returnGrant grants a role under its name at Nacos, and reports whether the user is to have it there.
func (a *accountSync) returnGrant(ctx context.Context, user, role, name string) bool {
	s, granted := grantSubject(user, name), slices.Contains(a.grants[user], name)
	switch {
	case granted:
		a.base.markSynced(itemGrant, user, role)
	case a.base.wasSynced(itemGrant, user, role):
		a.find(s, ResultNotice, notRestored, "")
		return false
	case runsRollcall(role):
		a.find(s, ResultNotice, "Nacos cannot grant this role", "use the administrator of the Nacos server instead")
		return false
	}
	a.reconcile(s, missing(granted), func() error { return a.nacos.api.Grant(ctx, user, name) })
	return true
}

// returnRules adds the rules of a role under its name at Nacos.
func (a *accountSync) returnRules(ctx context.Context, role api.Role, name string) {
	switch {
	case a.nacos.rollcall: // it has the same built-in roles
	case role.Name == account.RoleReader:
		role.Rules = []api.Rule{{Resource: "*:*:*", Action: "r"}}
	case role.Name == account.RoleWriter:
		role.Rules = []api.Rule{{Resource: "*:*:*", Action: "rw"}}
	}
	var have []api.Rule
	for _, p := range a.there.Permissions {
		switch {
		case p.Role != name || unusableRule(p.Rule, a.there.V3) != "":
		case !hasRules(role.Rules, []api.Rule{p.Rule}) && a.base.wasSynced(ruleItem(role.Name, p.Rule)...):
			a.find(ruleSubject(name, p.Rule), ResultDifferent, "it was removed in Rollcall", removeAtNacos)
		default:
			have = append(have, p.Rule)
		}
	}
	for _, rule := range role.Rules {
		s, exists := ruleSubject(name, rule), hasRules(have, []api.Rule{rule})
		rule.Resource = spelled(rule)
		if rest, ok := strings.CutPrefix(rule.Resource, naming.DefaultNamespace+":"); ok && !a.there.V3 {
			rule.Resource = ":" + rest
		}
		switch {
		case unusableRule(rule, a.there.V3) != "":
			a.find(s, ResultDifferent, "it would have another meaning at Nacos", "write a rule for it at the Nacos server")
			continue
		case exists:
			a.base.markSynced(ruleItem(role.Name, rule)...)
		case a.base.wasSynced(ruleItem(role.Name, rule)...):
			a.find(s, ResultNotice, notRestored, "")
			continue
		}
		a.reconcile(s, missing(exists), func() error { return a.nacos.api.Allow(ctx, name, rule) })
	}
}
