package access

import (
	"context"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/naming"
)

// adminLogin is one way to log in as an administrator: a password, a secret, or a binding of a provider.
type adminLogin struct {
	user, secret string
	binding      api.Binding
	records      []consistency.Record // on which it depends
}

func (a *Accounts) adminLogins() (all []adminLogin) {
	secrets := a.records(collectionSecrets)
	for _, r := range a.records(collectionUsers) {
		u := decode[userRecord](r)
		if u.Disabled || !u.Roles[account.RoleAdmin] {
			continue
		}
		if u.Password != "" {
			all = append(all, adminLogin{user: r.Name, records: []consistency.Record{r}})
		}
		for _, s := range secrets {
			if secret := decode[secretRecord](s); secret.User == r.Name && !secret.expired() {
				all = append(all, adminLogin{user: r.Name, secret: s.Name, records: []consistency.Record{r, s}})
			}
		}
	}
	role := a.router.Record(roleKey(account.RoleAdmin))
	for _, b := range decode[roleRecord](role).bindings() {
		if a.providers.Type(b.Provider) != "" {
			all = append(all, adminLogin{binding: b, records: []consistency.Record{role}})
		}
	}
	return all
}

// keepAdmin refuses a change that ends the last login of an administrator, unless the operator of the machine makes it.
// The change must be written with the returned conditions, so that two administrators cannot remove each other at once.
func (a *Accounts) keepAdmin(ctx context.Context, field, value string, ends func(adminLogin) bool) ([]consistency.Update, error) {
	all := a.adminLogins()
	if consistency.AuthorOf(ctx).User == account.OperatorName || !slices.ContainsFunc(all, ends) {
		return nil, nil
	}
	remaining := slices.DeleteFunc(all, ends)
	if len(remaining) == 0 {
		return nil, nameError(naming.RuleReserved, field, value,
			"the last administrator stays. Make another user an administrator first")
	}
	var conditions []consistency.Update
	for _, r := range remaining[0].records {
		conditions = append(conditions, consistency.Update{RecordKey: r.RecordKey, IfVersion: &r.Version})
	}
	return conditions, nil
}

// keepAdminBesides is [Accounts.keepAdmin] for a change that ends all logins of a user as an administrator.
func (a *Accounts) keepAdminBesides(ctx context.Context, name string) ([]consistency.Update, error) {
	return a.keepAdmin(ctx, "username", name, func(l adminLogin) bool { return l.user == name })
}
