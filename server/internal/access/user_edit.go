package access

import (
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/naming"
)

// UserEdit changes single properties of a user. Its zero values change nothing.
type UserEdit struct {
	Password *string // a new one also ends the logins with the previous one
	Hash     string  // in place of Password: a password hash of Nacos
	Disabled *bool
	Logout   bool     // end all logins with the password
	Grant    []string // roles, which need not exist
	Revoke   []string
}

// EditUser applies an edit in one write, so it takes effect completely or not at all. It keeps the last administrator,
// and gives no password to an application that has tokens.
func (a *Accounts) EditUser(ctx context.Context, tx *consistency.Tx, name string, e UserEdit) error {
	fields, err := e.fields()
	if err != nil {
		return err
	}
	return tx.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) (err error) {
		r := a.router.Record(userKey(name))
		if r.Version == 0 {
			return userUnknown(name)
		}
		if err := a.checkEdit(name, decode[userRecord](r), e); err != nil {
			return err
		}
		u := consistency.Update{RecordKey: r.RecordKey, Set: fields, IfVersion: &r.Version}
		if e.demotes() {
			if u.With, err = a.keepAdminBesides(ctx, name); err != nil {
				return err
			}
		}
		return tx.Update(ctx, u)
	})
}

// demotes reports whether the edit ends the access of an administrator.
func (e UserEdit) demotes() bool {
	disables := e.Disabled != nil && *e.Disabled
	return disables || slices.Contains(e.Revoke, account.RoleAdmin)
}

func (e UserEdit) setsPassword() bool { return e.Password != nil || e.Hash != "" }

// fields validates what does not depend on the user, and returns the fields to set.
func (e UserEdit) fields() (fields []consistency.Field, err error) {
	if e.Password != nil {
		if e.Hash, err = hash(*e.Password); err != nil {
			return nil, err
		}
	}
	if e.Hash != "" {
		if err := checkHash(e.Hash); err != nil {
			return nil, err
		}
		fields = append(fields, field(e.Hash, "password"))
	}
	if e.Disabled != nil {
		fields = append(fields, field(*e.Disabled, "disabled"))
	}
	if e.Logout {
		fields = append(fields, field(random(), "logins"))
	}
	for _, role := range e.Grant {
		if err := account.CheckName("role", role); err != nil {
			return nil, err
		}
		if slices.Contains(e.Revoke, role) {
			return nil, nameError(naming.RuleConflict, "role", role, "it cannot be both granted and revoked")
		}
		fields = append(fields, field(true, "roles", role))
	}
	for _, role := range e.Revoke {
		fields = append(fields, consistency.Field{Path: []string{"roles", role}})
	}
	return fields, nil
}

// checkEdit returns an error if an edit does not fit the present state of a user.
func (a *Accounts) checkEdit(name string, u userRecord, e UserEdit) error {
	owns := func(s api.Secret) bool { return s.User == name && !reached(s.Expires) }
	if e.setsPassword() && u.Password == "" && slices.ContainsFunc(a.Secrets(), owns) {
		return nameError(naming.RuleConflict, "username", name, "that application has tokens, which would outlast "+
			"each reset of a password. Remove them first with `rollcall token remove`, or add another user")
	}
	if len(e.Grant) == 0 {
		return nil
	}
	roles := make(map[string]bool)
	maps.Copy(roles, u.Roles)
	for _, role := range e.Grant {
		roles[role] = true
	}
	for _, role := range e.Revoke {
		delete(roles, role)
	}
	return checkRoleCount(len(roles))
}

// AddApplication creates an application with its first secret. The audit needs a write for each, so the error is a
// [*PartialError] if only the application was stored. It then has no way to log in.
func (a *Accounts) AddApplication(
	ctx context.Context, name string, terms SecretTerms, roles ...string,
) (string, error) {
	if err := account.CheckDescription(terms.Description); err != nil {
		return "", err
	}
	if err := a.AddUser(ctx, name, "", roles...); err != nil {
		return "", err
	}
	secret, err := a.AddSecretWith(ctx, name, terms)
	return secret, partly("this application was created without a token", []string{name}, err)
}
