package access

import (
	"slices"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/naming"
)

// The calls of Nacos succeed when there is nothing to remove. Our own calls make these checks first, in the
// decision of the removal. They look at what is stored, not at the rules for new names.

// absent returns the error for the removal of something that does not exist.
func absent(field, text string) error {
	return &naming.InvalidError{Fault: naming.FaultAccount, Rule: naming.RuleUnknown, Field: field, Text: text}
}

// HasUser returns an error unless a user exists.
func (a *Accounts) HasUser(name string) error {
	if a.router.Record(userKey(name)).Version == 0 {
		err := userUnknown(name)
		err.Detail = seeUsers
		return err
	}
	return nil
}

// HasGrant returns an error unless a user has a role.
func (a *Accounts) HasGrant(name, role string) error {
	if err := a.HasUser(name); err != nil {
		return err
	}
	if !decode[userRecord](a.router.Record(userKey(name))).Roles[role] {
		return absent("role", "user "+name+" does not have the role "+naming.Clip(role)+": see `rollcall user list`")
	}
	return nil
}

// HasOwnRole returns an error unless a role exists and is not built in.
func (a *Accounts) HasOwnRole(role string) error {
	if account.BuiltIn(role) != "" {
		return invalid("role", "role "+role+" is built in and stays: take it from a user with `rollcall user revoke`")
	}
	return a.CheckRole(role)
}

// HasRule returns an error unless a role has exactly this rule.
func (a *Accounts) HasRule(role string, r api.Rule) error {
	roles := a.Roles()
	n := slices.IndexFunc(roles, func(x api.Role) bool { return x.Name == role })
	if n < 0 {
		return a.CheckRole(role)
	}
	if slices.Contains(roles[n].Rules, r) {
		return nil
	}
	text := "role " + role + " has no rule '" + naming.Clip(r.Action+" "+r.Resource) + "', so nothing changed"
	if by := account.AllowedBy(roles[n], r); by != "" {
		return absent("resource",
			text+". It has that permission by "+by+". Rules only allow: remove the wider one, and allow what shall remain")
	}
	return absent("resource", text+": see `rollcall role list`")
}
