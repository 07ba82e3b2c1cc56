package access

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/account"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Whoami returns the command whoami.
func Whoami(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:    "whoami",
		Short:   "Show your user, roles and permissions, and where the token comes from",
		Reads:   true,
		Example: "  rollcall whoami\n  rollcall whoami --server n2:8848 -o json",
		Options: cli.Output,
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			s, err := cl.Call(c.Context(), endpoint.GetSession, nil, nil)
			if err != nil {
				if hasTokenVariable(t) {
					err = fmt.Errorf("with the token in ROLLCALL_TOKEN: %w", err)
				}
				return err
			}
			me := identity{s, t.Server, loginSource(t, s)}
			return t.PrintList(c, me, []string{cmp.Or(s.User, "(anonymous)")}, me.write)
		},
	})
}

// identity is a session with the facts that only the command line knows.
type identity struct {
	api.Session
	Server string `json:"server"`
	Login  string `json:"login"`
}

func (i identity) write(w io.Writer) {
	cli.Printf(w, "user:\t%s\n", cmp.Or(i.User, "(anonymous)"))
	if i.Identity != nil {
		cli.Printf(w, "provider:\t%s\n", i.Identity.Provider)
		writeIdentity(w, i.Identity)
	}
	cli.Printf(w, "server:\t%s\nlogin:\t%s\n", i.Server, i.Login)
	cli.Printf(w, "roles:\t%s\n", cmp.Or(strings.Join(i.Roles, ", "), "none"))
	cli.Printf(w, "permissions:\t%s\n", cmp.Or(strings.Join(i.Permissions, ", "), "none"))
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

// loginSource names the origin of the token that [cli.Tool.Token] has chosen.
func loginSource(t *cli.Tool, s api.Session) string {
	switch file, origin := t.TokenFile(); {
	case hasTokenVariable(t):
		return "the variable ROLLCALL_TOKEN"
	case file != "":
		return origin
	case s.User == account.OperatorName:
		return "the operator token in the data directory of the node"
	case s.User != "":
		path, _ := t.Profiles.LoginsFile() // the login was read from it
		return "rollcall login, saved in " + path
	}
	return "none: use rollcall login, or set ROLLCALL_TOKEN"
}
