package access

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// User returns the command user.
func User(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "user",
		Short: "Manage users",
		Long: `Manage users, who log in with a password. For applications see "rollcall token".

Until its first user is created, a server serves clients on its own machine without credentials, and
no others. From then on, all need credentials, unless --anonymous says otherwise.

A command that removes access waits a few seconds for all nodes. If one that may be serving lacks the
removal, the command names it and exits with 1. The removal is stored; repeat the command to wait again.`,
		Options: cli.Output,
		Commands: []*cobra.Command{
			newUserList(t), newUserAdd(t), newUserPassword(t),
			newUserSwitch(t, "disable", "Refuse a user until it is enabled", "disabled", true),
			newUserSwitch(t, "enable", "Accept a disabled user again", "enabled", false),
			newUserLogout(t), newUserGrant(t), newUserRevoke(t), newUserRemove(t), newUserImport(t),
		},
	})
}

func newUserList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List all users",
		Example: `  rollcall user list
  rollcall user list -o name`,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			users, err := cl.CallForm(c.Context(), endpoint.ListUsers, endpoint.AccountsQuery{})
			if err != nil {
				return err
			}
			return cli.Table[api.User]{
				{Header: "USER", Cell: func(u api.User) any { return u.Name }},
				{Header: "ROLES", Cell: func(u api.User) any { return strings.Join(u.Roles, ",") }},
				{Header: "DISABLED", Cell: func(u api.User) any { return u.Disabled }},
				{Header: "PASSWORD", Cell: func(u api.User) any { return u.Password }},
			}.Print(t, c, users, users, func(u api.User) string { return u.Name })
		},
	})
	t.Watchable(c)
	return c
}

// accountFlags are the flags of the commands that create a user or an application.
type accountFlags struct {
	roles []string
	force bool
}

func (f *accountFlags) addTo(t *cli.Tool, c *cobra.Command) {
	c.Flags().StringArrayVar(&f.roles, "role", nil,
		"role: admin, operator, monitor, reader, writer, or a role that you have made; can be repeated")
	cli.CompleteFlag(c, "role", t.RoleArg().Complete)
	c.Flags().BoolVar(&f.force, "force", false, "create the first user although clients without credentials use the server")
}

func newUserAdd(t *cli.Tool) *cobra.Command {
	var file string
	var flags accountFlags
	c := t.Command(cli.Spec{
		Name:  "add",
		Args:  []cli.Arg{{Name: "NAME"}},
		Short: "Create a user",
		Example: `  rollcall user add anna --role admin
  rollcall user add ben --role reader --password-file password`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			password, err := t.ReadNewPassword(c, file)
			if err != nil {
				return err
			}
			err = cl.AddUser(c.Context(), args[0], password, "", cli.NamesOf(flags.roles, cli.RoleName), flags.force)
			return printChange(t, c, "created "+args[0], err)
		},
	})
	flags.addTo(t, c)
	cli.PasswordFlag(c, &file)
	return c
}

func newUserPassword(t *cli.Tool) *cobra.Command {
	var file string
	c := t.Command(cli.Spec{
		Name:  "password",
		Args:  []cli.Arg{{Name: "NAME"}},
		Short: "Replace the password of a user, which ends its sessions",
		Example: `  rollcall user password anna
  rollcall user password anna --password-file password`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			password, err := t.ReadNewPassword(c, file)
			if err != nil {
				return err
			}
			change := endpoint.UserChange{User: args[0], Password: &password}
			return printChange(t, c, "changed "+args[0], cl.DoForm(c.Context(), endpoint.ChangeUser, change))
		},
	})
	cli.PasswordFlag(c, &file)
	return c
}

// newUserSwitch returns a command that disables or enables a user. It prints done before the name of the user.
func newUserSwitch(t *cli.Tool, name, short, done string, disabled bool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:    name,
		Args:    []cli.Arg{{Name: "NAME"}},
		Short:   short,
		Example: fmt.Sprintf("  rollcall user %s ben\n  rollcall user %[1]s ben --context prod", name),
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			change := endpoint.UserChange{User: args[0], Disabled: &disabled}
			return printChange(t, c, done+" "+args[0], cl.DoForm(c.Context(), endpoint.ChangeUser, change))
		},
	})
}

func newUserLogout(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "logout",
		Args:  []cli.Arg{{Name: "NAME"}},
		Short: "End all sessions of a user, or of an identity of a provider",
		Long: `End all sessions that a user has begun with its password. The token of an application stays
valid until "rollcall token remove".

PROVIDER/NAME or PROVIDER/ID ends those of an identity of a provider, also under its other names, and
revokes the JWTs that are dated until now. The command fails if no recent login has the name or the ID,
unless a binding of workloads matches it. The identity can log in again as long as the provider
accepts it and it has a binding.`,
		Example: `  rollcall user logout ben
  rollcall user logout corp/anna`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			done := "ended the sessions of " + args[0]
			if !strings.Contains(args[0], "/") {
				logout := endpoint.UserChange{User: args[0], Logout: true}
				return printChange(t, c, done, cl.DoForm(c.Context(), endpoint.ChangeUser, logout))
			}
			return printChange(t, c, done,
				cl.Do(c.Context(), endpoint.LogoutIdentity, api.SessionsQuery{Identity: args[0]}, nil))
		},
	})
}

func newUserGrant(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "grant",
		Args:  []cli.Arg{{Name: "NAME"}, t.RoleArg()},
		Short: "Give a role to a user",
		Example: `  rollcall user grant ben operator
  rollcall user grant ben shop --context prod`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			return printChange(t, c, "changed "+args[0], cl.Grant(c.Context(), args[0], cli.RoleName(args[1]), true))
		},
	})
}

func newUserRevoke(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "revoke",
		Args:  []cli.Arg{{Name: "NAME"}, t.RoleArg()},
		Short: "Take a role from a user",
		Example: `  rollcall user revoke ben operator
  rollcall user revoke ben shop --context prod`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			return printChange(t, c, "changed "+args[0], revokeRole(c.Context(), cl, args[0], args[1]))
		},
	})
}

func newUserRemove(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "remove",
		Args:  []cli.Arg{{Name: "NAME"}},
		Short: "Remove a user with its tokens",
		Example: `  rollcall user remove ben
  rollcall user remove ben --yes`,
		Confirm: "This deletes the user %s with its tokens",
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			return printChange(t, c, "removed "+args[0], cl.RemoveUser(c.Context(), args[0]))
		},
	})
}

// revokeRole takes a role from a user: that which the command line means by the name, or else one that is stored with it.
func revokeRole(ctx context.Context, cl *admin.Client, name, role string) error {
	err := cl.Grant(ctx, name, cli.RoleName(role), false)
	if admin.Lasting(err) && cli.RoleName(role) != role && cl.Grant(ctx, name, role, false) == nil {
		return nil
	}
	return err
}
