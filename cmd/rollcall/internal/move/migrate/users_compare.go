package migrate

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/hint"
)

// The kinds of items in the baseline of the accounts. They are stored, and so must not change.
const (
	itemUser     = "user"     // by name
	itemPassword = "password" // by user; the entry has a digest for each side
	itemRole     = "role"     // by its name at Nacos; the entry is its name here
	itemGrant    = "grant"    // by user and role
	itemRule     = "rule"     // by role, action and resource
	itemBinding  = "binding"  // by role, provider and subject
)

const removedAtSource = "was removed at the source"

func userSubject(name string) Subject { return Subject{Kind: kindUsers, Name: "user " + name} }

func roleSubject(name string) Subject { return Subject{Kind: kindUsers, Name: "role " + name} }

// command returns a command line that the user may paste.
func (r *run) command(verb string, args ...string) string {
	words := []string{"rollcall", verb}
	for _, arg := range args {
		words = append(words, hint.Quote(arg))
	}
	return strings.Join(words, " ") + r.ServerFlags
}

// compareUsers reports how the users of both sides differ, apart from those that an import creates.
func (a *accountSync) compareUsers(roles map[string]importedRole) {
	for name := range a.hashes {
		if a.removedHere(name) {
			a.find(userSubject(name), ResultDifferent, "it was removed in Rollcall, and is not created again",
				alignOr(a.replaceUser(name)))
		}
	}
	for _, u := range a.users {
		_, there := a.hashes[u.Name]
		s, remove := userSubject(u.Name), a.command("user remove", u.Name, "--yes")
		if there {
			a.base.markSynced(itemUser, u.Name)
		}
		// A user who is missing at the source may return there with fewer roles or another password.
		a.base.retain(itemPassword, u.Name)
		for _, role := range u.Roles {
			a.base.retain(itemGrant, u.Name, role)
		}
		switch synced := a.base.wasSynced(itemUser, u.Name); {
		case there:
			grants, password := a.compareGrants(u, roles), a.comparePassword(u.Name)
			if u.Disabled {
				a.find(s, ResultNotice, "it is disabled in Rollcall", "")
			} else if grants && password {
				a.count(kindUsers, func(c *Count) { c.Equal++ })
			}
		case u.Disabled:
		case synced:
			a.find(s, ResultDifferent, "it "+removedAtSource+", and can still log in to Rollcall", remove)
		case u.Password:
			a.find(s, ResultNotice, "it is only in Rollcall", "")
		}
	}
}

// compareGrants reports whether a user has its roles of the source, and none that was revoked there.
func (a *accountSync) compareGrants(u api.User, roles map[string]importedRole) bool {
	s, want, equal := userSubject(u.Name), make(map[string]bool), true
	for _, name := range a.grants[u.Name] {
		role := roles[name]
		want[role.name] = true
		has, fix := slices.Contains(u.Roles, role.name), a.command("user grant", u.Name, role.name)
		if has {
			a.base.markSynced(itemGrant, u.Name, role.name)
			continue
		}
		if a.base.wasSynced(itemGrant, u.Name, role.name) {
			fix = alignOr(fix)
		}
		if !role.empty {
			a.find(s, ResultDifferent, "it has the role "+role.name+" only at the source", fix)
			equal = false
		}
	}
	for _, role := range u.Roles {
		switch {
		case want[role]:
		case a.base.wasSynced(itemGrant, u.Name, role):
			a.find(s, ResultDifferent, "its role "+role+" "+removedAtSource, a.command("user revoke", u.Name, role))
			equal = false
		default:
			a.find(s, ResultNotice, "it has the role "+role+" only in Rollcall", "")
		}
	}
	return equal
}

// compareRoles reports how the rules and the bindings of the imported roles differ.
func (a *accountSync) compareRoles(roles map[string]importedRole) {
	imported := make(map[string]bool)
	for name, role := range roles {
		imported[role.name] = true
		a.checkRole(name, role.rules)
		here, exists := a.roles[role.name]
		if role.known || exists && hasRules(here.Rules, role.rules) {
			a.base.set(role.name, itemRole, name)
			a.compareRules(role, here.Rules)
		}
	}
	for name, here := range a.roles {
		if !imported[name] {
			a.compareRules(importedRole{name: name}, here.Rules)
		}
		a.compareBindings(here, roles)
	}
}

// compareRules reports one obstacle for a role, because its commands have an order: role revoke fails if another rule
// overlaps.
func (a *accountSync) compareRules(role importedRole, have []api.Rule) {
	var kept []api.Rule
	var texts, commands []string
	differs := func(rule api.Rule, text, verb string) {
		texts = append(texts, "its rule "+rule.Action+" "+rule.Resource+" "+text)
		commands = append(commands, a.command(verb, role.name, rule.Action, rule.Resource))
	}
	for _, rule := range have {
		wanted := hasRules(role.rules, []api.Rule{rule})
		if wanted {
			a.base.markSynced(ruleItem(role.name, rule)...)
		} else if a.base.wasSynced(ruleItem(role.name, rule)...) {
			differs(rule, removedAtSource, "role revoke")
			continue
		}
		kept = append(kept, rule)
		if !wanted && role.known {
			a.find(roleSubject(role.name), ResultNotice, "its rule "+rule.Action+" "+rule.Resource+" is only in Rollcall", "")
		}
	}
	for _, rule := range role.rules {
		has := hasRules(kept, []api.Rule{rule})
		if has {
			a.base.markSynced(ruleItem(role.name, rule)...)
		}
		switch {
		case !a.base.wasSynced(ruleItem(role.name, rule)...):
			differs(rule, "is only at the source", "role allow")
		case !has:
			differs(rule, "was removed in Rollcall", "role allow")
		case role.known: // the import counts the others
			a.count(kindUsers, func(c *Count) { c.Equal++ })
		}
	}
	if len(texts) > 0 {
		a.find(roleSubject(role.name), ResultDifferent, strings.Join(texts, "; "), strings.Join(commands, "; "))
	}
}

// ruleItem identifies a rule of a role in the baseline.
func ruleItem(role string, r api.Rule) []any { return []any{itemRule, role, r.Action, spelled(r)} }

// compareBindings reports the bindings that have replaced a role which a user of LDAP no longer has at the source.
func (a *accountSync) compareBindings(role api.Role, roles map[string]importedRole) {
	isThisRole := func(name string) bool { return roles[name].name == role.Name }
	for _, b := range role.Bindings {
		wanted := false
		for user, names := range a.grants {
			if strings.EqualFold(user, ldapPrefix+b.Subject) && slices.ContainsFunc(names, isThisRole) {
				wanted = true
				break
			}
		}
		if wanted {
			a.base.markSynced(itemBinding, role.Name, b.Provider, b.Subject)
		} else if a.base.wasSynced(itemBinding, role.Name, b.Provider, b.Subject) {
			a.find(userSubject(ldapPrefix+b.Subject), ResultDifferent, "its role "+role.Name+" "+removedAtSource,
				a.command("role unbind", role.Name, "--provider", b.Provider, "--subject", b.Subject))
		}
	}
}
