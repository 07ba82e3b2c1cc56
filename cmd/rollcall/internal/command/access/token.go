package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/account"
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
application as user name, and the token as password. To replace a token, add another one, configure
it everywhere, and remove the old one when "rollcall token list" shows no further use.`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newTokenList(t), newTokenAdd(t), newTokenRemove(t)},
	})
}

func newTokenList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List all tokens, without their texts",
		Long: `List all tokens, without their texts. A request, a login and an open gRPC connection count as a
use, even if they are refused. A use at another node can take five minutes to appear.`,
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
				{Header: "MADE", Cell: func(s api.Secret) any { return s.Made.Local().Format(time.DateTime) }},
				{Header: "EXPIRES", Cell: expiryCell},
				{Header: "LAST USED", Cell: lastUseCell},
				{Header: "FROM", Cell: func(s api.Secret) any { return cmp.Or(s.LastFrom, "-") }},
				{Header: "DESCRIPTION", Cell: func(s api.Secret) any { return s.Description }},
			}.Print(t, c, tokens, tokens, func(s api.Secret) string { return s.ID })
		},
	})
	t.Watchable(c)
	return c
}

func expiryCell(s api.Secret) any {
	switch {
	case s.Expires.IsZero():
		return "never"
	case time.Now().After(s.Expires):
		return "expired"
	}
	return s.Expires.Local().Format(time.DateTime)
}

func lastUseCell(s api.Secret) any {
	if s.LastUsed.IsZero() {
		return "-"
	}
	return s.LastUsed.Local().Format(time.DateTime)
}

func newTokenAdd(t *cli.Tool) *cobra.Command {
	var flags accountFlags
	var owner endpoint.SecretOwner
	var ttl string
	c := t.Command(cli.Spec{
		Name:  "add",
		Args:  []cli.Arg{{Name: "APPLICATION"}},
		Short: "Print a new token, and create the application if needed",
		Long: `Print a new token, and create the application if needed. Roles belong to the application, and apply
to all its tokens.

With --ttl, the token expires, and so do the logins and connections that were made with it. If it is
in use, "rollcall status" warns a week before.`,
		Example: `  rollcall token add orders --role shop --description 'pipeline of the shop' --ttl 2160h
  rollcall token add prometheus --role monitor > token`,
		Check: func(c *cobra.Command, args []string) error { // a mistake must not leave a new application behind
			owner.User = args[0]
			owner.TTL = cli.ChangedFlag(c, "ttl", ttl)
			err := account.CheckDescription(owner.Description)
			if err == nil && owner.TTL != nil {
				_, err = account.ParseTTL(ttl)
			}
			if err != nil {
				return cli.Usagef("%v", err)
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			if err := ensureApplication(c.Context(), cl, args[0], flags); err != nil {
				return err
			}
			token, err := cl.AddSecretWith(c.Context(), owner)
			if err != nil {
				return err
			}
			result := map[string]string{"application": args[0], "token": token.Secret, "id": token.ID}
			if !token.Expires.IsZero() {
				result["expires"] = token.Expires.Format(time.RFC3339)
			}
			return t.Confirm(c, token.Secret, result)
		},
	})
	flags.addTo(t, c)
	c.Flags().StringVar(&owner.Description, "description", "", "what the token is for, or where it is deployed")
	c.Flags().StringVar(&ttl, "ttl", "", "lifetime, such as 2160h for 90 days; by default, the token never expires")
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
