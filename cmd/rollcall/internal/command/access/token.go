package access

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Token returns the command token.
func Token(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "token",
		Short: "Manage the tokens of applications",
		Long: `Manage the tokens with which applications log in. Unmodified clients use the name of the
application as user name, and the token as password. A token has no end: add another one, configure
it everywhere, and then remove the old one.`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newTokenList(t), newTokenAdd(t), newTokenRemove(t)},
	})
}

func newTokenList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List all tokens, without their texts",
		Example: `  rollcall token list
  rollcall token list -o json`,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			tokens, err := cl.CallForm(c.Context(), endpoint.ListSecrets, endpoint.AccountsQuery{})
			if err != nil {
				return err
			}
			return cli.Table[api.Secret]{
				{Header: "ID", Cell: func(s api.Secret) any { return fmt.Sprintf("%.12s", s.ID) }},
				{Header: "APPLICATION", Cell: func(s api.Secret) any { return s.User }},
				{Header: "MADE", Cell: func(s api.Secret) any { return s.Made.Format(time.DateTime) }},
			}.Print(t, c, tokens, tokens, func(s api.Secret) string { return s.ID })
		},
	})
	t.Watchable(c)
	return c
}

func newTokenAdd(t *cli.Tool) *cobra.Command {
	var flags accountFlags
	c := t.Command(cli.Spec{
		Name:  "add",
		Args:  []cli.Arg{{Name: "APPLICATION"}},
		Short: "Print a new token, and create the application if needed",
		Example: `  rollcall token add orders --role writer
  rollcall token add prometheus --role monitor > token`,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			if err := ensureApplication(c.Context(), cl, args[0], flags); err != nil {
				return err
			}
			token, err := cl.AddSecret(c.Context(), args[0])
			if err != nil {
				return err
			}
			return t.Confirm(c, token, map[string]string{"application": args[0], "token": token})
		},
	})
	flags.addTo(t, c)
	return c
}

// ensureApplication creates an application, or grants an existing one the roles that it lacks.
func ensureApplication(ctx context.Context, cl *admin.Client, name string, flags accountFlags) error {
	users, err := cl.CallForm(ctx, endpoint.ListUsers, endpoint.AccountsQuery{Consistent: true})
	if err != nil {
		return err
	}
	roles := cli.NamesOf(flags.roles, cli.RoleName)
	at := slices.IndexFunc(users, func(u api.User) bool { return u.Name == name })
	if at < 0 {
		return cl.AddUser(ctx, name, "", "", roles, flags.force)
	}
	if users[at].Password || users[at].Disabled {
		return nil // the server refuses the token, so the user must gain no role
	}
	for _, role := range roles {
		if slices.Contains(users[at].Roles, role) {
			continue
		}
		if err := cl.Grant(ctx, name, role, true); err != nil {
			return err
		}
	}
	return nil
}

func newTokenRemove(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "remove",
		Args:  []cli.Arg{{Name: "ID"}},
		Short: "Remove a token",
		Example: `  rollcall token remove 3f9a1c2e
  rollcall token remove 3f9a1c2e --yes`,
		Confirm: "This removes the token %s, and its application loses access",
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			return printChange(t, c, "removed "+args[0],
				cl.DoForm(c.Context(), endpoint.RemoveSecret, endpoint.SecretPath{ID: args[0]}))
		},
	})
}
