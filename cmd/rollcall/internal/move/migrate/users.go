package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/account"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// accountSync is one pass over the accounts of both sides.
type accountSync struct {
	*run
	base *baseline

	there  admin.NacosAccounts
	hashes map[string]string   // of each user there; empty: unknown
	grants map[string][]string // the roles of each user there
	users  map[string]api.User // here, before the pass
	roles  map[string]api.Role // the same

	passwordsThere, passwordsHere map[string]string // see [api.Baseline]
}

// syncUsers reconciles users, roles and rules, and compares passwords.
func (r *run) syncUsers(ctx context.Context) error {
	there, err := r.nacos.accounts(ctx)
	if err != nil {
		return err
	}
	session, err := r.Rollcall.Call(ctx, endpoint.GetSession, nil, nil)
	if err != nil {
		return err
	}
	switch s := (Subject{Kind: kindUsers}); {
	case !session.Enforced || slices.Contains(session.Roles, account.RoleAdmin):
	case len(there.Users) == 0:
		return nil
	case session.User == "":
		r.find(s, ResultDifferent, "the users are left out: this command has no credentials for Rollcall, and would lose its access",
			"run it on the machine of a node with --data-dir, or after rollcall login")
		return nil
	default:
		r.find(s, ResultUnknown, "the users are left out: "+session.User+" is no administrator of Rollcall", asAdministrator)
		return nil
	}
	a := &accountSync{run: r, base: r.loadBaseline(ctx, ""), there: there}
	if err := a.read(ctx); err != nil {
		return err
	}
	if r.Back {
		a.returnUsers(ctx)
		return nil
	}
	return a.importUsers(ctx)
}

func (a *accountSync) read(ctx context.Context) error {
	a.hashes, a.grants = make(map[string]string), make(map[string][]string)
	a.users, a.roles = make(map[string]api.User), make(map[string]api.Role)
	users, err := a.Rollcall.CallForm(ctx, endpoint.ListUsers, endpoint.AccountsQuery{})
	if err != nil {
		return err
	}
	for _, u := range users {
		a.users[u.Name] = u
	}
	roles, err := a.Rollcall.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{})
	if err != nil {
		return err
	}
	for _, role := range roles {
		a.roles[role.Name] = role
	}
	for _, u := range a.there.Users {
		a.hashes[u.Name] = u.Hash
	}
	if !a.Back {
		if err := a.dropApplications(ctx); err != nil {
			return err
		}
	}
	for _, g := range a.there.Roles {
		if _, exists := a.hashes[g.User]; exists { // Nacos keeps the roles of a deleted user
			a.grants[g.User] = append(a.grants[g.User], g.Name)
		}
	}
	return a.readPasswords(ctx)
}

// dropApplications leaves out the users that have only tokens, which are valid in one cluster. A disabled user of
// another Rollcall cluster counts as removed.
func (a *accountSync) dropApplications(ctx context.Context) error {
	drop := func(name, text string) {
		if _, there := a.hashes[name]; there {
			a.find(userSubject(name), ResultNotice, text, "")
		}
		delete(a.hashes, name)
		delete(a.users, name)
	}
	tokens, err := a.Rollcall.CallForm(ctx, endpoint.ListSecrets, endpoint.AccountsQuery{})
	for _, t := range tokens {
		ownApplication := !a.users[t.User].Password && !a.base.wasSynced(itemUser, t.User)
		if ownApplication && !slices.Contains(a.ReplaceUsers, t.User) {
			drop(t.User, "it is left out, because Rollcall has its own application with this name; "+
				"if a client logs in with it, run "+a.replaceUser(t.User))
		}
	}
	if err != nil || !a.nacos.rollcall {
		return err
	}
	users, err := a.Nacos.CallForm(ctx, endpoint.ListUsers, endpoint.AccountsQuery{})
	for _, u := range users {
		if u.Disabled {
			delete(a.hashes, u.Name)
		} else if !u.Password {
			drop(u.Name, "it is left out, because it has only tokens: see rollcall token add")
		}
	}
	return err
}

// removedHere reports whether a user of the source was removed at Rollcall, and is to stay so.
func (a *accountSync) removedHere(name string) bool {
	_, here := a.users[name]
	deletedSinceSync := !here && a.base.wasSynced(itemUser, name)
	return deletedSinceSync && !slices.Contains(a.ReplaceUsers, name)
}

// knownRoles returns the names here of the roles that need no import, by their names at the source.
func (a *accountSync) knownRoles() map[string]string {
	known := make(map[string]string)
	add := func(role string) {
		if a.nacos.rollcall && account.BuiltIn(role) != "" {
			known[role] = role
		} else if name := a.base.get(itemRole, role); name != "" {
			known[role] = name
		}
	}
	for _, g := range a.there.Roles {
		add(g.Name)
	}
	for _, p := range a.there.Permissions {
		add(p.Role)
	}
	return known
}

// accounts returns the accounts of a Nacos server; none if it lacks the plugin for them.
func (g *registry) accounts(ctx context.Context) (admin.NacosAccounts, error) {
	accounts, err := g.Nacos(ctx)
	if errors.Is(err, errors.ErrUnsupported) && len(accounts.Users) == 0 {
		return admin.NacosAccounts{}, nil
	}
	return accounts, err
}

// importUsers creates the users and roles that are new at the source, and compares the others.
func (a *accountSync) importUsers(ctx context.Context) error {
	r, s := a.run, Subject{Kind: kindUsers}
	i := &userImport{from: r.withoutVoidRules(a.there), to: r.Rollcall, dryRun: !r.writing, known: a.knownRoles()}
	i.from.Users = nil
	for _, u := range a.there.Users {
		old, here := a.users[u.Name]
		if here && !old.Password && strings.HasPrefix(u.Name, ldapPrefix) { // it needs a binding, and no comparison
			delete(a.users, u.Name)
			here = false
		}
		if _, there := a.hashes[u.Name]; there && !here && !a.removedHere(u.Name) {
			i.from.Users = append(i.from.Users, u)
		}
	}
	i.note = func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); r.writing {
			r.Progress("  %s", text) // the comparison cannot repeat the reason of a refused write
		} else if i.result.LeftOut > r.report.count(kindUsers).Different {
			r.find(s, ResultDifferent, text, "")
		} else {
			r.find(s, ResultNotice, text, "")
		}
	}
	if err := i.run(ctx); err != nil {
		return err
	}
	r.count(kindUsers, func(c *Count) { c.Equal += i.result.Same + i.rules.present })
	r.countImport(s, i.result.Copied+i.rules.missing)
	if !r.writing {
		a.compareRoles(i.imported)
		a.compareUsers(i.imported)
	}
	return a.replacePasswords(ctx)
}

// withoutVoidRules returns the accounts without the rules for "public" of Nacos 2.x, which allow nothing there. Leaving them
// out is no difference.
func (r *run) withoutVoidRules(accounts admin.NacosAccounts) admin.NacosAccounts {
	all := accounts.Permissions
	accounts.Permissions = nil
	for _, p := range all {
		if accounts.V3 || !strings.HasPrefix(p.Resource, naming.DefaultNamespace+":") {
			accounts.Permissions = append(accounts.Permissions, p)
			continue
		}
		r.find(Subject{Kind: kindUsers}, ResultNotice,
			fmt.Sprintf("rule %s %s of role %s is left out: it has no effect in Nacos 2.x", p.Action, p.Resource, p.Role),
			"if the role needs it, add it with rollcall role allow")
	}
	return accounts
}
