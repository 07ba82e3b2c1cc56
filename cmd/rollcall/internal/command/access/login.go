package access

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/admin"
	"rollcall/internal/text/address"
)

// Login returns the command login.
func Login(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var file, provider string
	// The server does not tell whether a user exists. A verb, as in "login status", is a user only with these flags.
	isUser := func(context.Context, string) bool { return file != "" || provider != "" }
	c := t.Top(cli.Spec{
		Name:  "login",
		Args:  []cli.Arg{cli.Arg{Name: "USER", InUse: isUser}.Optional()},
		Short: "Log in to the cluster for the next commands",
		Long: `Log in at the server given by --server. The following commands use the token at every node of
its cluster until it ends, by default after five hours. An address of a proxy or a mapped port
needs its own token. On the machine of the server, commands that can read its data directory
need no credentials. The variable ROLLCALL_TOKEN, if set, is used instead of both.
A login at the servers of a context belongs to that context. It revokes the token that it replaces.

With an OpenID Connect provider, the command prints an address to open in a browser on any machine, and
asks for the text that the console then shows. A user of an LDAP directory logs in like a local user, who
comes first if both have the same name; --provider chooses the directory.`,
		Example: `  rollcall login anna
  rollcall login anna --server n1:8848 --password-file password
  rollcall login --provider corp`,
		Check: func(c *cobra.Command, args []string) error {
			if len(args) == 0 && provider == "" {
				return cli.WithUsage(c, errors.New("USER is missing: name a user, or an OpenID Connect provider with --provider"))
			}
			return nil
		},
		Run: func(c *cobra.Command, args []string) error {
			cl, err := t.Anonymous()
			if err != nil {
				return err
			}
			token, ttl, err := logIn(t, c, cl, provider, args, file)
			if err != nil {
				return err
			}
			id, err := cl.WithToken(token).Identify(c.Context())
			if err != nil {
				return err
			}
			at, _ := address.Parse(t.Server) // Anonymous has checked it
			l := profile.Login{Token: token, Made: time.Now(), Ends: time.Now().Add(time.Duration(ttl) * time.Second), Cluster: id.Cluster}
			l.Direct = id.Direct
			replaced, err := t.Profiles.BeginLogouts(func(key string, older profile.Login) bool {
				context, madeAt := profile.SplitLoginKey(key)
				return context == t.LoginContext() && l.Replaces(older, madeAt, at)
			})
			if err != nil {
				return err
			}
			all := t.Profiles.Logins()
			all[profile.LoginKey(t.LoginContext(), t.Server)] = l
			if err := t.Profiles.SaveLogins(all); err != nil {
				return err
			}
			cli.Printf(c.OutOrStdout(), "logged in at %s until %s\n", t.Server, l.Ends.Format(time.DateTime))
			// A Nacos login within the same second returns the same token.
			replaced = slices.DeleteFunc(replaced, func(old profile.Logout) bool { return old.Token == token })
			if _, err := t.Revoke(c.Context(), replaced); err != nil { // a cluster without a quorum must allow a login
				c.PrintErrln("warning:", err)
			}
			for _, name := range []string{"ROLLCALL_TOKEN", "ROLLCALL_TOKEN_FILE"} {
				if t.Variables[name] != "" {
					cli.Printf(c.ErrOrStderr(), "warning: commands use %s instead of this token until you unset it\n", name)
				}
			}
			return nil
		},
	})
	cli.PasswordFlag(c, &file)
	c.Flags().StringVar(&provider, "provider", "", "OpenID Connect provider, or the LDAP directory of USER")
	return c
}

// logIn returns a token and its lifetime in seconds. users has at most one name, and has one if provider is empty.
func logIn(t *cli.Tool, c *cobra.Command, cl *admin.Client, provider string, users []string, passwordFile string) (string, int64, error) {
	prefix := ""
	if provider != "" {
		p, err := findProvider(c.Context(), cl, provider)
		if _, unknown := errors.AsType[unknownProviderError](err); unknown || p.Type == api.ProviderJWT {
			err = errors.Join(err, errors.New("a workload needs no login: it names the file of its JWT in ROLLCALL_TOKEN_FILE"))
		}
		if err != nil {
			return "", 0, err
		}
		if err := checkProviderArgs(c, p, users); err != nil {
			return "", 0, err
		}
		prefix = provider + "/"
	}
	if len(users) == 0 {
		login, err := askForCallback(t, c, cl, provider)
		if err != nil {
			return "", 0, err
		}
		return cl.BeginSession(c.Context(), login)
	}
	password, err := t.ReadPassword(c, passwordFile, "password: ")
	if err != nil {
		return "", 0, err
	}
	return cl.Login(c.Context(), prefix+strings.TrimPrefix(users[0], prefix), password)
}
