package access

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server/access"
)

// roleName returns the name of a role as servers know it.
func roleName(name string) string {
	if name == "admin" {
		return "ROLE_ADMIN"
	}
	return name
}

const rolesHelp = "role: admin, operator, monitor, reader, writer, or a role that you have made; can be repeated"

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

func Role(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use: "role", Short: "Manage roles",
		Long: `Manage roles. A rule allows an action (r, w or rw) on the services that match a resource,
NAMESPACE:GROUP:naming/SERVICE, in which * stands for any text:

  rollcall role allow shop-team rw 'shop:*:*'
  rollcall role allow shop-team r  'public:DEFAULT_GROUP:naming/payments'
  rollcall user grant anna shop-team`,
	}
	t.Flags(c)
	t.ReadFlags(c)
	rule := func(args []string) api.Rule { return api.Rule{Resource: args[2], Action: args[1]} }
	c.AddCommand(
		list(t, "List all roles with their rules", "ROLE\tACTION\tRESOURCE", func(c *cobra.Command, cl *client.Admin) ([]api.Role, error) { return cl.Roles(c.Context()) },
			func(w io.Writer, r api.Role) {
				if rights := access.BuiltIn(r.Name); rights != "" {
					cli.Printf(w, "%s\t\t(built in: %s)\n", r.Name, rights)
				} else if len(r.Rules) == 0 {
					cli.Printf(w, "%s\t\t\n", r.Name)
				}
				for _, x := range r.Rules {
					cli.Printf(w, "%s\t%s\t%s\n", r.Name, x.Action, x.Resource)
				}
			}),
		t.Act("allow ROLE ACTION RESOURCE", "Add a rule to a role, and create the role if needed", "", cobra.ExactArgs(3), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			return allow(c.Context(), cl, args[0], rule(args))
		}),
		t.Act("deny ROLE ACTION RESOURCE", "Remove a rule from a role", `Remove a rule from a role, given as "role list" shows it. Rules only allow, so this command cannot
make an exception from a wider rule. It fails if the role has no such rule, or keeps the right.`,
			cobra.ExactArgs(3), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
				return "changed " + args[0], deny(c, cl, args[0], rule(args))
			}),
		t.AskFirst(t.Act("remove ROLE", "Delete a role, and take it from all users", "", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			return "removed " + args[0], removeRole(c.Context(), cl, args[0])
		}), "This deletes the role %s and takes it from all users"),
	)
	return c
}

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

func Auth(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{Use: "auth", Short: "List refused callers, and replace the key that signs logins"}
	t.Flags(c)
	t.ReadFlags(c)
	var now bool
	rotate := t.Act("rotate", "Replace the key that signs logins", `Replace the key that signs the tokens of logins. The cluster does so every 30 days by itself. Present
logins stay valid, unless --now is set: then every client has to log in again, which some do only
when their token would have ended.`,
		cobra.NoArgs, func(c *cobra.Command, cl *client.Admin, _ []string) (string, error) {
			if now {
				if err := t.ConfirmOnTerminal(c, "This ends all logins"); err != nil {
					return "", err
				}
			}
			return "replaced", cl.ReplaceKey(c.Context(), now)
		})
	rotate.Flags().BoolVar(&now, "now", false, "end all logins")
	report := &cobra.Command{
		Use: "report", Short: "List callers without a login or permission, on all nodes", Args: cobra.NoArgs,
		Long: `List the callers that the nodes have refused since their start, because they had no login or no
permission. Nodes with --auth observe-clients have served the clients among them, and nodes with
--auth observe all. When the list stays empty, set enforce.`,
		RunE: func(c *cobra.Command, _ []string) error { return report(t, c) },
	}
	t.YesFlag(rotate)
	t.Watchable(report)
	c.AddCommand(report, rotate)
	return c
}

// refusals returns the refused callers of all nodes, and an error for each node that is missing. A node of
// an earlier release answers no other node, so it is called directly, where the operator's token does not count.
func refusals(t *cli.Tool, c *cobra.Command) (all []api.Refusal, missing []error, err error) {
	cl, err := t.Client()
	if err != nil {
		return nil, nil, err
	}
	list, err := cl.Refusals(c.Context())
	earlier := client.LacksRoute(err)
	if !earlier && (err != nil || len(list.Missing) == 0) {
		return list.Items, nil, err
	}
	nodes, err := cl.Nodes(c.Context())
	if err != nil {
		return nil, nil, err
	}
	if earlier {
		list.Missing = cli.NamesOf(nodes, func(n api.NodeState) string { return n.Name })
	}
	all = append([]api.Refusal{}, list.Items...)
	for _, name := range list.Missing {
		found, err := refusedAt(t, c.Context(), cl, nodes, name)
		if err != nil {
			missing = append(missing, fmt.Errorf("node %s is missing in the report: %w", name, err))
		}
		for _, r := range found {
			all = append(all, api.Refusal{Node: name, Refused: r})
		}
	}
	return all, missing, nil
}

// refusedAt calls the node with a name. cl is the client of the node that has listed the nodes.
func refusedAt(t *cli.Tool, ctx context.Context, cl *client.Admin, nodes []api.NodeState, name string) (_ []api.Refused, err error) {
	switch at := slices.IndexFunc(nodes, func(n api.NodeState) bool { return n.Name == name }); {
	case at < 0 || !nodes[at].Self && nodes[at].Address == "":
		return nil, errors.New("it does not answer; see `rollcall node list`")
	case !nodes[at].Self:
		if cl, err = t.ClientOf(ctx, t.AddressOf(nodes[at])); err != nil {
			return nil, err
		}
	}
	return cl.Refused(ctx)
}

// report prints the refused callers of all nodes.
func report(t *cli.Tool, c *cobra.Command) error {
	all, missing, err := refusals(t, c)
	if err != nil {
		return err
	}
	err = t.Print(c.OutOrStdout(), all, func(w io.Writer) {
		_, _ = fmt.Fprintln(w, "LAST\tCOUNT\tSINCE\tADDRESS\tCLIENT\tUSER\tREASON\tPERMISSION\tSERVICE\tNODE\tSERVED")
		for _, r := range all {
			cli.Printf(w, "%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", r.Last.Format(time.DateTime), r.Count, r.Since.Format(time.DateTime),
				r.Address, r.Agent, r.User, r.Reason, r.Permission, r.Service, r.Node, map[bool]string{true: "yes"}[r.Served])
		}
	})
	return errors.Join(append(missing, err)...)
}
