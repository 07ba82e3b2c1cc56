package access

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/address"
)

// Login returns the command login.
func Login(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var file string
	c := t.Top(cli.Spec{
		Name:  "login",
		Args:  []cli.Arg{{Name: "USER"}},
		Short: "Log in to the cluster for the next commands",
		Long: `Log in at the server given by --server. The following commands use the token at every node of
its cluster until it ends, by default after five hours. An address of a proxy or a mapped port
needs its own token. On the machine of the server, commands that can read its data directory
need no credentials. The variable ROLLCALL_TOKEN, if set, is used instead of both.
A login at the servers of a context belongs to that context.`,
		Example: `  rollcall login anna
  rollcall login anna --server n1:8848 --password-file password`,
		Run: func(c *cobra.Command, args []string) error {
			cl, err := t.Anonymous()
			if err != nil {
				return err
			}
			password, err := t.ReadPassword(c, file, "password: ")
			if err != nil {
				return err
			}
			token, ttl, err := cl.Login(c.Context(), args[0], password)
			if err != nil {
				return err
			}
			id, err := cl.WithToken(token).Identify(c.Context())
			if err != nil {
				return err
			}
			at, _ := address.Parse(t.Server) // Anonymous has checked it
			l := profile.Login{Token: token, Made: time.Now(), Ends: time.Now().Add(time.Duration(ttl) * time.Second), Cluster: id.Cluster}
			all := t.Profiles.Logins()
			maps.DeleteFunc(all, func(key string, _ profile.Login) bool {
				context, madeAt := profile.SplitLoginKey(key)
				return context == t.LoginContext() && profile.SameServer(madeAt, at)
			})
			all[profile.LoginKey(t.LoginContext(), t.Server)] = l
			if err := t.Profiles.SaveLogins(all); err != nil {
				return err
			}
			cli.Printf(c.OutOrStdout(), "logged in at %s until %s\n", t.Server, l.Ends.Format(time.DateTime))
			if t.Variables["ROLLCALL_TOKEN"] != "" {
				c.PrintErrln("warning: commands use ROLLCALL_TOKEN instead of this token until you unset it")
			}
			return nil
		},
	})
	cli.PasswordFlag(c, &file)
	return c
}

// Logout returns the command logout.
func Logout(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "logout",
		Short: "Forget the saved token for the cluster",
		Long:  `Forget the saved token for the cluster of --server. "rollcall user logout" ends all sessions of a user.`,
		Example: `  rollcall logout
  rollcall logout --context prod`,
		Run: func(c *cobra.Command, _ []string) error {
			var id client.Identity
			cl, unreachable := t.Anonymous()
			if unreachable == nil {
				id, unreachable = cl.Identify(c.Context())
			}
			all := t.Profiles.Logins()
			before := len(all)
			maps.DeleteFunc(all, func(key string, l profile.Login) bool {
				context, madeAt := profile.SplitLoginKey(key)
				if t.Profile != nil && context != "" {
					return context == t.ContextName
				}
				return cli.NamesServer(t.Servers, madeAt) || len(l.Cluster) > 0 && bytes.Equal(l.Cluster, id.Cluster)
			})
			if len(all) == before {
				return errors.Join(fmt.Errorf("no token is saved for %s", t.Server), unreachable)
			}
			if err := t.Profiles.SaveLogins(all); err != nil {
				return err
			}
			c.Println("logged out")
			return nil
		},
	})
}
