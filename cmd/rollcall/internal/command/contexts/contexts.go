package contexts

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/text/textfile"
	"rollcall/naming"
)

// Command returns the command context.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "context",
		Short: "Save servers, namespace, credentials and CA under a name",
		Long: `Save the servers, the namespace, the credentials and the CA of a cluster under a name. Commands use the
current context, or that of --context. A flag overrides a variable, and a variable overrides the context.
ROLLCALL_TOKEN, if set, is sent instead of the saved credentials.`,
		Offline:  true,
		Commands: []*cobra.Command{newList(t), newAdd(t), newUse(t), newRemove(t)},
	})
}

// contextRow is a context in a list.
type contextRow struct {
	Name    string `json:"name"`
	Current bool   `json:"current"`
	profile.Context
	LoginEnds time.Time `json:"loginEnds,omitzero"`
}

func newList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:    "list",
		Short:   "List the contexts",
		Example: "  rollcall context list\n  rollcall context list --jq '.[] | select(.current).name'",
		Options: cli.Output,
		Offline: true,
		Run: func(c *cobra.Command, _ []string) error {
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
			return contextTable().Print(t, c, rows, rows, func(r contextRow) string { return r.Name })
		},
	})
	t.Watchable(c)
	c.Flags().Lookup("watch").Hidden = true
	return c
}

func contextTable() cli.Table[contextRow] {
	return cli.Table[contextRow]{
		{Header: "NAME", Cell: func(r contextRow) any { return r.Name }},
		{Header: "CURRENT", Cell: func(r contextRow) any { return map[bool]string{true: "*"}[r.Current] }},
		{Header: "SERVER", Cell: func(r contextRow) any { return r.Server }},
		{Header: "NAMESPACE", Cell: func(r contextRow) any { return cmp.Or(r.Namespace, naming.DefaultNamespace) }},
		{Header: "LOGIN", Cell: func(r contextRow) any {
			if r.TokenFile == "" && !r.LoginEnds.IsZero() {
				return "ends in " + cli.Age(time.Until(r.LoginEnds))
			}
			return cmp.Or(r.TokenFile, "-")
		}},
		{Header: "CA", Cell: func(r contextRow) any { return cmp.Or(r.CA, "-") }},
	}
}

// changeFunc changes the context with a name, and returns the text for the user.
type changeFunc func(c *cobra.Command, all *profile.Contexts, name string) (string, error)

// contextChange returns a command that changes the file of contexts, and prints the text of change.
func contextChange(t *cli.Tool, s cli.Spec, change changeFunc) *cobra.Command {
	s.Offline = true
	s.Run = func(c *cobra.Command, args []string) error {
		all, err := t.Profiles.Contexts()
		if err != nil {
			return err
		}
		done, err := change(c, &all, args[0])
		if err == nil {
			err = t.Profiles.SaveContexts(all)
		}
		if err != nil {
			return err
		}
		return t.Confirm(c, done, nil)
	}
	return t.Command(s)
}

func newAdd(t *cli.Tool) *cobra.Command {
	var tokenFile string
	var force bool
	c := contextChange(t, cli.Spec{
		Name:          "add",
		Args:          []cli.Arg{{Name: "NAME"}},
		RequiredFlags: "--server ADDRESSES",
		Options:       cli.ServerAndCA | cli.Namespace,
		Short:         "Save a context",
		Long: `Save --server, --namespace, --ca, --client-cert, --client-key and --token-file under a name. The
first context becomes the current one. "rollcall login USER --context NAME" adds a token.`,
		Example: "  rollcall context add prod --server n1,n2,n3\n  rollcall context add test --server https://t1 --ca ca.pem -n test",
	}, func(_ *cobra.Command, all *profile.Contexts, name string) (string, error) {
		p, err := newProfile(t, name, tokenFile)
		if err != nil {
			return "", err
		}
		if _, exists := all.Contexts[name]; exists && !force {
			return "", fmt.Errorf("the context %s exists: choose another name, or replace it with --force", name)
		}
		if len(all.Contexts) == 0 {
			all.Current = name
		}
		all.Contexts[name] = p
		if all.Current == name {
			return "saved the context " + name + ", which is the current one", nil
		}
		return "saved the context " + name + "; `rollcall context use " + name + "` makes it the current one", nil
	})
	cli.StringFlag(c.Flags(), input.Path, &tokenFile, "token-file", "", "file with the token of an application, used instead of credentials")
	c.Flags().BoolVar(&force, "force", false, "replace the context if it exists")
	return c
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
	if _, err := t.Trusted(); err != nil {
		return p, err
	}
	for saved, path := range map[*string]string{&p.CA: t.CA, &p.ClientCert: t.ClientCert, &p.ClientKey: t.ClientKey} {
		if path == "" {
			continue
		}
		if *saved, err = filepath.Abs(path); err != nil {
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

func newUse(t *cli.Tool) *cobra.Command {
	return contextChange(t, cli.Spec{
		Name:    "use",
		Args:    []cli.Arg{t.ContextArg()},
		Short:   "Make a context the current one",
		Example: "  rollcall context use prod\n  rollcall context use test && rollcall status",
	}, func(_ *cobra.Command, all *profile.Contexts, name string) (string, error) {
		p, err := all.Find(name)
		all.Current = name
		return "commands now call " + p.Server + " (context " + name + ")", err
	})
}

func newRemove(t *cli.Tool) *cobra.Command {
	return contextChange(t, cli.Spec{
		Name:    "remove",
		Args:    []cli.Arg{t.ContextArg()},
		Short:   "Forget a context, and revoke its login",
		Example: "  rollcall context remove test\n  rollcall context list -o name | xargs -n1 rollcall context remove",
	}, func(c *cobra.Command, all *profile.Contexts, name string) (string, error) {
		if _, err := all.Find(name); err != nil {
			return "", err
		}
		delete(all.Contexts, name)
		if all.Current == name {
			all.Current = ""
		}
		logouts, err := t.Profiles.BeginLogouts(func(key string, _ profile.Login) bool {
			context, _ := profile.SplitLoginKey(key)
			return context == name
		})
		if err != nil {
			return "", err
		}
		if err := t.RevokeInContext(c.Context(), name, logouts); err != nil { // the cluster may be gone for good
			c.PrintErrln("warning:", err)
		}
		return "deleted the context " + name, nil
	})
}
