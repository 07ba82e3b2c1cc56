package access

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server/access"
)

func Role(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use: "role", Short: "Manage roles",
		Long: `Manage roles. A rule allows an action (r, w or rw) on the services that match a resource,
NAMESPACE:GROUP:naming/SERVICE, in which * stands for any text:

  rollcall role allow shop-team rw 'shop:*:*'
  rollcall role allow shop-team r  'public:DEFAULT_GROUP:naming/payments'
  rollcall user grant anna shop-team`,
	}
	t.Flags(c)
	t.ReadFlags(c)
	rule := func(args []string) api.Rule { return api.Rule{Resource: args[2], Action: args[1]} }
	c.AddCommand(
		list(t, "List all roles with their rules", "ROLE\tACTION\tRESOURCE", func(c *cobra.Command, cl *client.Admin) ([]api.Role, error) { return cl.Roles(c.Context()) },
			func(w io.Writer, r api.Role) {
				if rights := access.BuiltIn(r.Name); rights != "" {
					cli.Printf(w, "%s\t\t(built in: %s)\n", r.Name, rights)
				} else if len(r.Rules) == 0 {
					cli.Printf(w, "%s\t\t\n", r.Name)
				}
				for _, x := range r.Rules {
					cli.Printf(w, "%s\t%s\t%s\n", r.Name, x.Action, x.Resource)
				}
			}),
		t.Act("allow ROLE ACTION RESOURCE", "Add a rule to a role, and create the role if needed", "", cobra.ExactArgs(3), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			return allow(c.Context(), cl, args[0], rule(args))
		}),
		t.Act("deny ROLE ACTION RESOURCE", "Remove a rule from a role", `Remove a rule from a role, given as "role list" shows it. Rules only allow, so this command cannot
make an exception from a wider rule. It fails if the role has no such rule, or keeps the right.`,
			cobra.ExactArgs(3), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
				return "changed " + args[0], deny(c, cl, args[0], rule(args))
			}),
		t.AskFirst(t.Act("remove ROLE", "Delete a role, and take it from all users", "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			return "removed " + args[0], removeRole(c.Context(), cl, args[0])
		}), "This deletes the role %s and takes it from all users"),
	)
	return c
}

// roleName returns the name of a role as servers know it.
func roleName(name string) string {
	if name == "admin" {
		return "ROLE_ADMIN"
	}
	return name
}

const rolesHelp = "role: admin, operator, monitor, reader, writer, or a role that you have made; can be repeated"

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
