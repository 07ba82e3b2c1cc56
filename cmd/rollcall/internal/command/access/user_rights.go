package access

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server/access"
)

// confirmsAnyRemoval reports whether the server is a node of an earlier release, which answers ok to a removal
// that matches nothing. Other nodes judge better than a look at their lists, which can lag behind the leader.
func confirmsAnyRemoval(ctx context.Context, cl *client.Admin) bool {
	id, err := cl.Identify(ctx)
	return err == nil && !id.Node.IsValid()
}

// findUser returns a user, or an error if there is none.
func findUser(ctx context.Context, cl *client.Admin, name string) (api.User, error) {
	users, err := cl.Users(ctx)
	if err != nil {
		return api.User{}, err
	}
	if n := slices.IndexFunc(users, func(u api.User) bool { return u.Name == name }); n >= 0 {
		return users[n], nil
	}
	return api.User{}, fmt.Errorf("user %s does not exist: see `rollcall user list`", name)
}

func removeUser(ctx context.Context, cl *client.Admin, name string) error {
	if confirmsAnyRemoval(ctx, cl) {
		if _, err := findUser(ctx, cl, name); err != nil {
			return err
		}
	}
	return cl.RemoveUser(ctx, name)
}

// revoke takes a role from a user: that which the command line means by the name, or else one that is stored with it.
func revoke(ctx context.Context, cl *client.Admin, name, role string) error {
	if !confirmsAnyRemoval(ctx, cl) {
		err := cl.Grant(ctx, name, roleName(role), false)
		if err != nil && roleName(role) != role && cl.Grant(ctx, name, role, false) == nil {
			return nil
		}
		return err
	}
	u, err := findUser(ctx, cl, name)
	if err != nil {
		return err
	}
	for _, stored := range []string{roleName(role), role} {
		if slices.Contains(u.Roles, stored) {
			return cl.Grant(ctx, name, stored, false)
		}
	}
	return fmt.Errorf("user %s does not have the role %s: see `rollcall user list`", name, role)
}

// findRole returns a role by its stored name, or else by the name that the command line has for it.
func findRole(ctx context.Context, cl *client.Admin, name string) (api.Role, error) {
	roles, err := cl.Roles(ctx)
	for _, want := range []string{name, roleName(name)} {
		if n := slices.IndexFunc(roles, func(r api.Role) bool { return r.Name == want }); n >= 0 {
			return roles[n], nil
		}
	}
	if err == nil && confirmsAnyRemoval(ctx, cl) {
		err = fmt.Errorf("role %s not found: see `rollcall role list`", name)
	}
	return api.Role{Name: name}, err // the server knows whether it has just been made
}

func removeRole(ctx context.Context, cl *client.Admin, name string) error {
	role, err := findRole(ctx, cl, name)
	if err != nil {
		return err
	}
	if access.BuiltIn(role.Name) != "" {
		return fmt.Errorf("role %s is built in and stays: take it from a user with `rollcall user revoke`, or remove a stored rule with `rollcall role deny`", name)
	}
	return cl.RemoveRule(ctx, role.Name, api.Rule{})
}

// allow adds a rule to a role, and says whether the role has changed.
func allow(ctx context.Context, cl *client.Admin, name string, r api.Rule) (done string, err error) {
	stored := roleName(strings.TrimSpace(name))
	if stored == access.RoleAdmin {
		return "", fmt.Errorf("the role %s may do everything already: choose another name", name)
	}
	if trimmed := strings.TrimSpace(r.Resource); trimmed != r.Resource {
		return "", cli.Usagef("resource is %q: it must not begin or end with a space; write %q", r.Resource, trimmed)
	}
	roles, err := cl.Roles(ctx)
	if err != nil {
		return "", err
	}
	done = "changed " + name
	if access.BuiltIn(stored) != "" {
		done += ", which is built in: every user with this role gains the right"
	}
	if slices.ContainsFunc(roles, func(x api.Role) bool { return x.Name == name && slices.Contains(x.Rules, r) }) {
		done = "unchanged: " + name + " has this rule already"
	}
	return done, cl.AddRule(ctx, name, r) // in any case, because the list can lag behind a removal
}

// deny removes a rule, and fails if the role still has the right by another one.
func deny(c *cobra.Command, cl *client.Admin, name string, r api.Rule) error {
	ctx := c.Context()
	role, err := findRole(ctx, cl, name)
	if err != nil {
		return err
	}
	if !slices.Contains(role.Rules, r) && confirmsAnyRemoval(ctx, cl) {
		next := ": see `rollcall role list`"
		if by := access.AllowedBy(role, r); by != "" {
			next = ". It has that right by " + by + ". Rules only allow: remove the wider one, and allow what shall remain"
		}
		return fmt.Errorf("role %s has no rule '%s %s', so nothing changed%s", name, r.Action, r.Resource, next)
	}
	if err := cl.RemoveRule(ctx, role.Name, r); err != nil {
		return err
	}
	others := api.Role{Rules: slices.DeleteFunc(role.Rules, func(x api.Rule) bool { return x == r })}
	if by := access.AllowedBy(others, r); by != "" {
		return fmt.Errorf("the rule is removed, but the role %s keeps the right by %s", name, by)
	}
	if rights := access.BuiltIn(role.Name); rights != "" {
		cli.Printf(c.ErrOrStderr(), "note: the role %s keeps its built-in rights: %s\n", name, rights)
	}
	return nil
}
