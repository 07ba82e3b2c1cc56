package contexts

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/textfile"
	"rollcall/naming"
)

func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use:   "context",
		Short: "Save servers, namespace, login and CA under a name",
		Long: `Save the servers, the namespace, the login and the CA of a cluster under a name. Commands use the
current context, or that of --context. A flag overrides a variable, and a variable overrides the context.`,
	}
	t.Flags(c)
	c.AddCommand(newContextList(t), newContextAdd(t), newContextUse(t), newContextDelete(t))
	return c
}

// contextRow is a context in a list.
type contextRow struct {
	Name    string `json:"name"`
	Current bool   `json:"current"`
	profile.Context
	LoginEnds time.Time `json:"loginEnds,omitzero"`
}

func newContextList(t *cli.Tool) *cobra.Command {
	c := cli.Offline(&cobra.Command{
		Use: "list", Short: "List the contexts", Args: cobra.NoArgs,
		Example: "  rollcall context list\n  rollcall context list --jq '.[] | select(.current).name'",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := t.CheckOutput(); err != nil {
				return err
			}
			all, err := t.Profiles.Contexts()
			if err != nil {
				return err
			}
			rows, logins := []contextRow{}, t.Profiles.Logins()
			for _, name := range all.Names() {
				row := contextRow{Name: name, Current: name == all.Current, Context: all.Contexts[name]}
				for key, l := range logins {
					if context, _ := profile.SplitLoginKey(key); context == name && l.Ends.After(row.LoginEnds) {
						row.LoginEnds = l.Ends
					}
				}
				rows = append(rows, row)
			}
			if _, err := all.Find(all.Current); err != nil && all.Current != "" {
				cli.Printf(c.ErrOrStderr(), "warning: the current context %q does not exist: choose one with `rollcall context use`\n", all.Current)
			}
			if len(rows) == 0 && !t.Structured() {
				c.PrintErrln("note: there is no context: save one with `rollcall context add NAME --server ADDRESS`")
			}
			return t.Print(c.OutOrStdout(), rows, func(w io.Writer) { contextTable(w, rows) })
		},
	})
	t.ReadFlags(c)
	t.Watchable(c)
	return c
}

func contextTable(w io.Writer, rows []contextRow) {
	cli.Printf(w, "NAME\tCURRENT\tSERVER\tNAMESPACE\tLOGIN\tCA\n")
	for _, r := range rows {
		current, login := "", r.TokenFile
		if r.Current {
			current = "*"
		}
		if login == "" && !r.LoginEnds.IsZero() {
			login = "ends in " + cli.Age(time.Until(r.LoginEnds))
		}
		cli.Printf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", r.Name, current, r.Server, cmp.Or(r.Namespace, naming.DefaultNamespace), cmp.Or(login, "-"), cmp.Or(r.CA, "-"))
	}
}

// contextChange returns a command that changes the file of contexts, and prints the text of change.
func contextChange(t *cli.Tool, c *cobra.Command, change func(all *profile.Contexts, name string) (string, error)) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := t.CheckOutput(); err != nil {
			return err
		}
		all, err := t.Profiles.Contexts()
		if err != nil {
			return err
		}
		done, err := change(&all, args[0])
		if err == nil {
			err = t.Profiles.SaveContexts(all)
		}
		if err != nil {
			return err
		}
		return t.Confirm(c, done, nil)
	}
	return c
}

func newContextAdd(t *cli.Tool) *cobra.Command {
	var tokenFile string
	var force bool
	c := contextChange(t, &cobra.Command{
		Use:   "add NAME --server ADDRESSES",
		Short: "Save a context",
		Long: `Save --server, --namespace, --ca and --token-file under a name. The first context becomes the
current one. "rollcall login USER --context NAME" adds a login.`,
		Example: "  rollcall context add prod --server n1,n2,n3\n  rollcall context add test --server https://t1 --ca ca.pem -n test",
	}, func(all *profile.Contexts, name string) (string, error) {
		p, err := newProfile(t, name, tokenFile)
		if err != nil {
			return "", err
		}
		if _, exists := all.Contexts[name]; exists && !force {
			return "", fmt.Errorf("the context %s exists: choose another name, or replace it with --force", name)
		}
		first := len(all.Contexts) == 0
		if all.Contexts[name] = p; first {
			all.Current = name
		}
		if all.Current == name {
			return "saved the context " + name + ", which is the current one", nil
		}
		return "saved the context " + name + "; `rollcall context use " + name + "` makes it the current one", nil
	})
	c.Flags().StringVar(&tokenFile, "token-file", "", "file with the token of an application, used instead of a login")
	c.Flags().BoolVar(&force, "force", false, "replace the context if it exists")
	t.NamespaceFlag(c)
	return cli.Offline(c, "server", "ca")
}

// newProfile returns the context that the flags describe. Its files are verified, and have absolute paths.
func newProfile(t *cli.Tool, name, tokenFile string) (p profile.Context, err error) {
	if strings.ContainsFunc(name, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".-_", r)
	}) {
		return p, cli.Usagef("name is %q: it must consist of letters, digits, dots, hyphens and underscores", name)
	}
	if !t.Given("server") {
		return p, cli.Usagef("the context needs its servers: add --server HOST:PORT,HOST:PORT")
	}
	servers, err := cli.SplitServers(t.Server)
	if err != nil {
		return p, cli.Usage(err)
	}
	p.Server = strings.Join(servers, ",")
	if t.Given("namespace") {
		if naming.CheckKey(naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: "any"}) != nil {
			return p, cli.Usagef("namespace is %q: it must be an id that `rollcall namespace list` could show", t.Namespace)
		}
		p.Namespace = t.Namespace
	}
	if t.CA != "" {
		if _, err := t.Trusted(); err != nil {
			return p, err
		}
		if p.CA, err = filepath.Abs(t.CA); err != nil {
			return p, err
		}
	}
	if tokenFile != "" {
		if _, err := textfile.Line(tokenFile); err != nil {
			return p, fmt.Errorf("token-file: %w", err)
		}
		p.TokenFile, err = filepath.Abs(tokenFile)
	}
	return p, err
}

func newContextUse(t *cli.Tool) *cobra.Command {
	return cli.Offline(contextChange(t, &cobra.Command{
		Use: "use CONTEXT", Short: "Make a context the current one",
		Example: "  rollcall context use prod\n  rollcall context use test && rollcall status",
	}, func(all *profile.Contexts, name string) (string, error) {
		p, err := all.Find(name)
		all.Current = name
		return "commands now call " + p.Server + " (context " + name + ")", err
	}))
}

func newContextDelete(t *cli.Tool) *cobra.Command {
	return cli.Offline(contextChange(t, &cobra.Command{
		Use: "delete CONTEXT", Short: "Forget a context and its login",
		Example: "  rollcall context delete test\n  rollcall context list -o name | xargs -n1 rollcall context delete",
	}, func(all *profile.Contexts, name string) (string, error) {
		if _, err := all.Find(name); err != nil {
			return "", err
		}
		if delete(all.Contexts, name); all.Current == name {
			all.Current = ""
		}
		logins := t.Profiles.Logins()
		maps.DeleteFunc(logins, func(key string, _ profile.Login) bool {
			context, _ := profile.SplitLoginKey(key)
			return context == name
		})
		return "deleted the context " + name, t.Profiles.SaveLogins(logins)
	}))
}
