package access

import (
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

func Token(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use: "token", Short: "Manage the tokens of applications",
		Long: `Manage the tokens with which applications log in. Unmodified clients use the name of the
application as user name, and the token as password. A token has no end: add another one, configure
it everywhere, and then remove the old one.`,
	}
	t.Flags(c)
	t.ReadFlags(c)
	var roles []string
	var force bool
	add := t.Act("add APPLICATION", "Print a new token, and create the application if needed", "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
		users, err := cl.Users(c.Context())
		if err != nil {
			return "", err
		}
		for n := range roles {
			roles[n] = roleName(roles[n])
		}
		at := slices.IndexFunc(users, func(u api.User) bool { return u.Name == args[0] })
		known := at >= 0
		if known {
			roles = slices.DeleteFunc(roles, func(role string) bool { return slices.Contains(users[at].Roles, role) })
		}
		if !known {
			err = cl.AddUser(c.Context(), args[0], "", "", roles, force)
		}
		for n := 0; n < len(roles) && known && err == nil; n++ {
			err = cl.Grant(c.Context(), args[0], roles[n], true)
		}
		if err != nil {
			return "", err
		}
		token, err := cl.AddSecret(c.Context(), args[0])
		if err != nil {
			return "", err
		}
		return "", t.Confirm(c, token, map[string]string{"application": args[0], "token": token})
	})
	add.Flags().StringArrayVar(&roles, "role", nil, rolesHelp)
	add.Flags().BoolVar(&force, "force", false, "create the first user although clients without a login use the server")
	c.AddCommand(
		list(t, "List all tokens, without their texts", "ID\tAPPLICATION\tMADE", func(c *cobra.Command, cl *client.Admin) ([]api.Secret, error) { return cl.Secrets(c.Context()) },
			func(w io.Writer, s api.Secret) {
				cli.Printf(w, "%.12s\t%s\t%s\n", s.ID, s.User, s.Made.Format(time.DateTime))
			}),
		add,
		t.AskFirst(t.Act("remove ID", "Remove a token", "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			return "removed " + args[0], cl.RemoveSecret(c.Context(), args[0])
		}), "This removes the token %s, and its application loses access"),
	)
	return c
}
