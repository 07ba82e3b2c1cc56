package access

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/account"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Role returns the command role.
func Role(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "role",
		Short: "Manage roles",
		Long: `Manage roles. A rule allows an action (r, w or rw) on the services and configurations that match
a resource, in which * stands for any text:

  NAMESPACE:GROUP:naming/SERVICE   services
  NAMESPACE:GROUP:config/DATAID    configurations
  NAMESPACE:GROUP:*                both`,
		Example: `  rollcall role allow shop-team rw 'shop:*:*'
  rollcall role allow shop-team r 'public:DEFAULT_GROUP:naming/payments'
  rollcall role allow shop-team r 'public:DEFAULT_GROUP:config/shop-*.yaml'
  rollcall user grant anna shop-team
  rollcall role bind shop-team --provider corp --group team-shop`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newRoleList(t), newRoleAllow(t), newRoleRevoke(t), newRoleBind(t), newRoleUnbind(t), newRoleRemove(t)},
	})
}

func newRoleList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List all roles with their rules and bindings",
		Example: `  rollcall role list
  rollcall role list -o yaml`,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			roles, err := cl.CallForm(c.Context(), endpoint.ListRoles, endpoint.AccountsQuery{})
			if err != nil {
				return err
			}
			for _, r := range roles {
				for _, b := range r.Bindings {
					warnOfPattern(c, b)
				}
				for _, unknown := range r.UnknownNamespaces {
					warnOfNamespace(c, r.Name, unknown)
				}
			}
			return t.Print(c.OutOrStdout(), roles, func(w io.Writer) {
				writeRoles(w, roles)
				writeBindings(w, roles)
			})
		},
	})
	t.Watchable(c)
	return c
}

// writeRoles writes a row for each rule, and one for each role that is built in or has no rule.
func writeRoles(w io.Writer, roles []api.Role) {
	type row struct{ role, action, resource string }
	var rows []row
	for _, r := range roles {
		if permissions := account.BuiltIn(r.Name); permissions != "" {
			rows = append(rows, row{role: r.Name, resource: "(built in: " + permissions + ")"})
		} else if len(r.Rules) == 0 {
			rows = append(rows, row{role: r.Name})
		}
		for _, rule := range r.Rules {
			rows = append(rows, row{r.Name, rule.Action, rule.Resource})
		}
	}
	cli.Table[row]{
		{Header: "ROLE", Cell: func(r row) any { return r.role }},
		{Header: "ACTION", Cell: func(r row) any { return r.action }},
		{Header: "RESOURCE", Cell: func(r row) any { return r.resource }},
	}.Write(w, false, rows)
}

func newRoleAllow(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "allow",
		Args:  ruleArgs(t),
		Short: "Add a rule to a role, and create the role if needed",
		Example: `  rollcall role allow shop rw 'public:*:*'
  rollcall role allow shop r 'test:*:*'`,
		Check: func(_ *cobra.Command, args []string) error {
			resource := ruleOf(args).Resource
			if trimmed := strings.TrimSpace(resource); trimmed != resource {
				return cli.Usagef("resource is %q: it must not begin or end with a space; write %q", resource, trimmed)
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			done, err := allow(c, cl, args[0], ruleOf(args))
			return printChange(t, c, done, err)
		},
	})
}

func newRoleRevoke(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:     "revoke",
		Keywords: []string{"deny"},
		Args:     ruleArgs(t),
		Short:    "Remove a rule from a role",
		Long: `Remove a rule from a role, given as "role list" shows it. Rules only allow, so this command cannot
make an exception from a wider rule. It fails if the role has no such rule, or keeps the permission.`,
		Example: `  rollcall role revoke shop rw 'public:*:*'
  rollcall role revoke shop r 'test:*:*'`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			return printChange(t, c, "changed "+args[0], revokeRule(c, cl, args[0], ruleOf(args)))
		},
	})
}

func newRoleRemove(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "remove",
		Args:  []cli.Arg{t.RoleArg()},
		Short: "Remove a role, and take it from all users",
		Example: `  rollcall role remove shop
  rollcall role remove shop --yes`,
		Confirm: "This deletes the role %s and takes it from all users",
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			return printChange(t, c, "removed "+args[0], removeRole(c.Context(), cl, args[0]))
		},
	})
}

func ruleArgs(t *cli.Tool) []cli.Arg {
	return []cli.Arg{t.RoleArg(), cli.WordArg("ACTION", "r", "w", "rw"), {Name: "RESOURCE"}}
}

// ruleOf returns the rule in the values of [ruleArgs].
func ruleOf(args []string) api.Rule { return api.Rule{Action: args[1], Resource: args[2]} }

// findRole returns a role by its stored name, or else by the name that the command line has for it.
func findRole(ctx context.Context, cl *admin.Client, name string) (api.Role, error) {
	roles, err := cl.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{Consistent: true})
	return roleIn(roles, name), err
}

// roleIn is [findRole] for a list. A missing role has only the name.
func roleIn(roles []api.Role, name string) api.Role {
	for _, want := range []string{name, cli.RoleName(name)} {
		if n := slices.IndexFunc(roles, func(r api.Role) bool { return r.Name == want }); n >= 0 {
			return roles[n]
		}
	}
	return api.Role{Name: name}
}

func removeRole(ctx context.Context, cl *admin.Client, name string) error {
	role, err := findRole(ctx, cl, name)
	if err != nil {
		return err
	}
	if account.BuiltIn(role.Name) != "" {
		return fmt.Errorf("role %s is built in and stays: take it from a user with `rollcall user revoke`, "+
			"or remove a stored rule with `rollcall role revoke`", name)
	}
	return cl.RemoveRule(ctx, role.Name, api.Rule{})
}

// allow adds a rule to a role, and says whether the role is new or has changed.
func allow(c *cobra.Command, cl *admin.Client, name string, r api.Rule) (done string, err error) {
	ctx := c.Context()
	stored := cli.RoleName(strings.TrimSpace(name))
	if stored == account.RoleAdmin {
		return "", fmt.Errorf("the role %s may do everything already: choose another name", name)
	}
	before, err := findRole(ctx, cl, name)
	if err != nil {
		return "", err
	}
	if err := cl.AddRule(ctx, name, r); err != nil { // in any case, because somebody may have removed the rule since
		return "", err
	}
	after, _ := cl.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{}) // only for the warning
	for _, unknown := range roleIn(after, name).UnknownNamespaces {
		if unknown.ID == account.NamespaceOf(r.Resource) {
			warnOfNamespace(c, name, unknown)
		}
	}
	switch {
	case slices.Contains(before.Rules, r):
		return "unchanged: " + name + " has this rule already", nil
	case account.BuiltIn(stored) != "":
		return "changed " + name + ", which is built in: every user with this role gains the permission", nil
	case before.Rules == nil: // the server has not listed it
		return "created " + name, nil
	}
	return "changed " + name, nil
}

func warnOfNamespace(c *cobra.Command, role string, unknown api.UnknownNamespace) {
	cli.Printf(c.ErrOrStderr(), "warning: role %s: %s\n", role, unknown.Warning())
}

// revokeRule removes a rule, and fails if the role still has the permission by another one.
func revokeRule(c *cobra.Command, cl *admin.Client, name string, r api.Rule) error {
	ctx := c.Context()
	role, err := findRole(ctx, cl, name)
	if err != nil {
		return err
	}
	if err := cl.RemoveRule(ctx, role.Name, r); err != nil {
		return err
	}
	others := api.Role{Rules: slices.DeleteFunc(role.Rules, func(x api.Rule) bool { return x == r })}
	if by := account.AllowedBy(others, r); by != "" {
		return fmt.Errorf("the rule is removed, but the role %s keeps the permission by %s", name, by)
	}
	if permissions := account.BuiltIn(role.Name); permissions != "" {
		cli.Printf(c.ErrOrStderr(), "note: the role %s keeps its built-in permissions: %s\n", name, permissions)
	}
	return nil
}
