package access

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/account"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// loginTest has the options of auth test.
type loginTest struct {
	tool                    *cli.Tool
	passwordFile, tokenFile string
}

func newAuthTest(t *cli.Tool) *cobra.Command {
	o := &loginTest{tool: t}
	c := t.Command(cli.Spec{
		Name:  "test",
		Args:  []cli.Arg{{Name: "PROVIDER"}, cli.Arg{Name: "USER"}.Optional()},
		Short: "Try a login at an identity provider, and show its steps, groups and roles",
		Long: `Try a login at an identity provider, and show each step, the name, the subject, the groups and the
roles that bindings give. OpenID Connect needs a browser on any machine, an LDAP directory needs USER and
a password, and a provider of workloads needs a JWT.

The command needs an administrator or the data directory of the node. It begins no session and saves
nothing. It exits with 1 if the login fails or gives no role.`,
		Example: `  rollcall auth test corp
  rollcall auth test directory anna
  rollcall auth test kubernetes --token-file token -o json`,
		Call: o.run,
	})
	cli.PasswordFlag(c, &o.passwordFile)
	cli.StringFlag(c.Flags(), input.Path, &o.tokenFile, "token-file", "-", "file with the JWT to test; -: standard input")
	return c
}

func (o *loginTest) run(c *cobra.Command, cl *admin.Client, args []string) error {
	s, err := cl.Call(c.Context(), endpoint.GetSession, nil, nil) // first, so that nobody logs in for nothing
	if err != nil {
		return err
	}
	if s.Enforced && !slices.Contains(s.Roles, account.RoleAdmin) {
		return fmt.Errorf("the test needs an administrator, and you are %s: log in as one, "+
			"or run it without a login where it can read the data directory of the node", cmp.Or(s.User, "not logged in"))
	}
	p, err := findProvider(c.Context(), cl, args[0])
	if err != nil {
		return err
	}
	login, err := o.credentials(c, cl, p, args[1:])
	if err != nil {
		return err
	}
	result, err := cl.Call(c.Context(), endpoint.TestLogin, nil, login)
	if err != nil {
		return err
	}
	if err := o.tool.Print(c.OutOrStdout(), result, func(w io.Writer) { writeLoginTest(w, result) }); err != nil {
		return err
	}
	switch id := result.Identity; {
	case id == nil:
		return errors.New("the login has failed: " + result.Failure)
	case len(result.Roles) == 0:
		return fmt.Errorf("no binding gives a role to %s/%s: add one with `rollcall role bind`", id.Provider, id.Name)
	}
	return nil
}

// credentials asks for what the type of the provider needs.
func (o *loginTest) credentials(c *cobra.Command, cl *admin.Client, p api.Provider, users []string) (api.Login, error) {
	if err := checkProviderArgs(c, p, users); err != nil {
		return api.Login{}, err
	}
	if p.Type != api.ProviderJWT && c.Flags().Changed("token-file") {
		return api.Login{}, cli.Usagef("the provider %s has the type %s: leave out --token-file", p.Name, p.Type)
	}
	switch p.Type {
	case api.ProviderLDAP:
		password, err := o.tool.ReadPassword(c, o.passwordFile, "password: ")
		return api.Login{Provider: p.Name, User: users[0], Password: password}, err
	case api.ProviderJWT:
		token, err := o.tool.ReadPassword(c, cmp.Or(o.tokenFile, "-"), "token: ")
		return api.Login{Provider: p.Name, Password: strings.TrimSpace(token)}, err
	}
	login, err := askForCallback(o.tool, c, cl, p.Name)
	if e, ok := errors.AsType[*api.Error](err); ok && e.Reason == api.ReasonProviderDown {
		return api.Login{Provider: p.Name}, nil // only the test reveals the cause
	}
	return login, err
}

func writeLoginTest(w io.Writer, result api.LoginTest) {
	for _, step := range result.Steps {
		cli.Printf(w, "step:\t%s\n", step)
	}
	if id := result.Identity; id != nil {
		cli.Printf(w, "user:\t%s/%s\n", id.Provider, id.Name)
		writeIdentity(w, id)
		cli.Printf(w, "roles:\t%s\n", cmp.Or(strings.Join(result.Roles, ", "), "none"))
	}
}
