package access

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server/access"
)

func Whoami(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use: "whoami", Short: "Show your user, roles and permissions, and where the login comes from", Args: cobra.NoArgs,
		Example: "  rollcall whoami\n  rollcall whoami --server n2:8848 -o json",
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			s, err := cl.Session(c.Context())
			if err != nil {
				if hasTokenVariable(t) {
					err = fmt.Errorf("with the token in ROLLCALL_TOKEN: %w", err)
				}
				return err
			}
			me := identity{s, t.Server, loginSource(t, s)}
			return t.PrintList(c, me, []string{cmp.Or(s.User, "(anonymous)")}, me.write)
		},
	}
	t.Flags(c)
	t.ReadFlags(c)
	return c
}

// identity is a session with the facts that only the command line knows.
type identity struct {
	api.Session
	Server string `json:"server"`
	Login  string `json:"login"`
}

func (i identity) write(w io.Writer) {
	cli.Printf(w, "user:\t%s\nserver:\t%s\nlogin:\t%s\n", cmp.Or(i.User, "(anonymous)"), i.Server, i.Login)
	cli.Printf(w, "roles:\t%s\npermissions:\t%s\n", cmp.Or(strings.Join(i.Roles, ", "), "none"), cmp.Or(strings.Join(i.Permissions, ", "), "none"))
	for _, r := range i.Rules {
		cli.Printf(w, "rule:\t%s %s\n", r.Action, r.Resource)
	}
	if !i.Enforced {
		cli.Printf(w, "note:\tthe server has --auth observe, and refuses nothing\n")
	}
}

func hasTokenVariable(t *cli.Tool) bool {
	return strings.TrimSpace(t.Variables["ROLLCALL_TOKEN"]) != ""
}

// loginSource names the origin of the token that [tool.token] has chosen.
func loginSource(t *cli.Tool, s api.Session) string {
	switch {
	case hasTokenVariable(t):
		return "the variable ROLLCALL_TOKEN"
	case t.Profile != nil && t.Profile.TokenFile != "":
		return "the token file of the context " + t.ContextName
	case s.User == access.OperatorName:
		return "the operator's token in the data folder of the node"
	case s.User != "":
		path, _ := t.Profiles.LoginsFile() // the login was read from it
		return "rollcall login, saved in " + path
	}
	return "none: use rollcall login, or set ROLLCALL_TOKEN"
}
