package cli

import (
	"context"

	"rollcall/api"
	"rollcall/internal/account"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// adminAlias is the name of [account.RoleAdmin] on the command line.
const adminAlias = "admin"

// RoleArg returns the argument ROLE.
func (t *Tool) RoleArg() Arg {
	return Arg{Name: "ROLE", Complete: t.Completion(func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		roles, err := cl.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{})
		return NamesOf(roles, func(r api.Role) string {
			if r.Name == account.RoleAdmin {
				return adminAlias
			}
			return r.Name
		}), err
	})}
}

// RoleName returns the name of a role as servers know it.
func RoleName(name string) string {
	if name == adminAlias {
		return account.RoleAdmin
	}
	return name
}
