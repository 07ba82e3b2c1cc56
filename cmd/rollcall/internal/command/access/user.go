package access

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

// list returns a command that prints a list as a table or JSON.
func list[T any](t *cli.Tool, short, header string, fetch func(*cobra.Command, *client.Admin) ([]T, error), line func(io.Writer, T)) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: short, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			all, err := fetch(c, cl)
			if err != nil {
				return err
			}
			return t.Print(c.OutOrStdout(), all, func(w io.Writer) {
				_, _ = fmt.Fprintln(w, header)
				for _, x := range all {
					line(w, x)
				}
			})
		},
	}
	t.Watchable(c)
	return c
}

func User(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use: "user", Short: "Manage users",
		Long: `Manage users, who log in with a password. For applications see "rollcall token".

As long as there is no user, a server serves clients on its own machine without a login, and no
others. From the first user on, all need a login, unless --anonymous says otherwise.`,
	}
	t.Flags(c)
	t.ReadFlags(c)
	var file string
	var roles []string
	var force bool
	add := t.Act("add NAME", "Create a user", "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
		password, err := t.ReadNewPassword(c, file)
		if err != nil {
			return "", err
		}
		for n := range roles {
			roles[n] = roleName(roles[n])
		}
		return "created " + args[0], cl.AddUser(c.Context(), args[0], password, "", roles, force)
	})
	add.Flags().StringArrayVar(&roles, "role", nil, rolesHelp)
	add.Flags().BoolVar(&force, "force", false, "create the first user although clients without a login use the server")
	cli.PasswordFlag(add, &file)
	password := t.Act("password NAME", "Replace the password of a user, which ends its logins", "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
		password, err := t.ReadNewPassword(c, file)
		if err != nil {
			return "", err
		}
		return "changed " + args[0], cl.ChangeUser(c.Context(), args[0], url.Values{"password": {password}})
	})
	cli.PasswordFlag(password, &file)
	change := func(use, short, done, field, value string) *cobra.Command {
		return t.Act(use+" NAME", short, "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			return done + " " + args[0], cl.ChangeUser(c.Context(), args[0], url.Values{field: {value}})
		})
	}
	grant := func(use, short string, on bool) *cobra.Command {
		return t.Act(use+" NAME ROLE", short, "", cobra.ExactArgs(2), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			if on {
				return "changed " + args[0], cl.Grant(c.Context(), args[0], roleName(args[1]), true)
			}
			return "changed " + args[0], revoke(c.Context(), cl, args[0], args[1])
		})
	}
	c.AddCommand(
		list(t, "List all users", "USER\tROLES\tDISABLED\tPASSWORD", func(c *cobra.Command, cl *client.Admin) ([]api.User, error) { return cl.Users(c.Context()) },
			func(w io.Writer, u api.User) {
				cli.Printf(w, "%s\t%s\t%t\t%t\n", u.Name, strings.Join(u.Roles, ","), u.Disabled, u.Password)
			}),
		add, password,
		change("disable", "Refuse a user until it is enabled", "disabled", "disabled", "true"),
		change("enable", "Accept a disabled user again", "enabled", "disabled", "false"),
		change("logout", "End all logins of a user with its password", "ended the logins of", "logout", "true"),
		grant("grant", "Give a role to a user", true),
		grant("revoke", "Take a role from a user", false),
		t.AskFirst(t.Act("remove NAME", "Delete a user with its tokens", "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			return "removed " + args[0], removeUser(c.Context(), cl, args[0])
		}), "This deletes the user %s with its tokens"),
		newImport(t),
	)
	return c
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
