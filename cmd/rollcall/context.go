package main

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

	"rollcall/internal/textfile"
	"rollcall/naming"
)

func newContext() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "context",
		Short: "Save servers, namespace, login and CA under a name",
		Long: `Save the servers, the namespace, the login and the CA of a cluster under a name. Commands use the
current context, or that of --context. A flag overrides a variable, and a variable overrides the context.`,
	}
	t.flags(c)
	c.AddCommand(newContextList(t), newContextAdd(t), newContextUse(t), newContextDelete(t))
	return c
}

// contextRow is a context in a list.
type contextRow struct {
	Name    string `json:"name"`
	Current bool   `json:"current"`
	profile
	LoginEnds time.Time `json:"loginEnds,omitzero"`
}

func newContextList(t *tool) *cobra.Command {
	c := offline(&cobra.Command{
		Use: "list", Short: "List the contexts", Args: cobra.NoArgs,
		Example: "  rollcall context list\n  rollcall context list --jq '.[] | select(.current).name'",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := t.checkOutput(); err != nil {
				return err
			}
			all, err := loadProfiles()
			if err != nil {
				return err
			}
			rows, logins := []contextRow{}, savedLogins()
			for _, name := range all.names() {
				row := contextRow{Name: name, Current: name == all.Current, profile: all.Contexts[name]}
				for key, l := range logins {
					if context, _ := splitLoginKey(key); context == name && l.Ends.After(row.LoginEnds) {
						row.LoginEnds = l.Ends
					}
				}
				rows = append(rows, row)
			}
			if _, err := all.find(all.Current); err != nil && all.Current != "" {
				printf(c.ErrOrStderr(), "warning: the current context %q does not exist: choose one with `rollcall context use`\n", all.Current)
			}
			if len(rows) == 0 && !t.structured() {
				c.PrintErrln("note: there is no context: save one with `rollcall context add NAME --server ADDRESS`")
			}
			return t.print(c.OutOrStdout(), rows, func(w io.Writer) { contextTable(w, rows) })
		},
	})
	t.readFlags(c)
	t.watchable(c)
	return c
}

func contextTable(w io.Writer, rows []contextRow) {
	printf(w, "NAME\tCURRENT\tSERVER\tNAMESPACE\tLOGIN\tCA\n")
	for _, r := range rows {
		current, login := "", r.TokenFile
		if r.Current {
			current = "*"
		}
		if login == "" && !r.LoginEnds.IsZero() {
			login = "ends in " + age(time.Until(r.LoginEnds))
		}
		printf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", r.Name, current, r.Server, cmp.Or(r.Namespace, naming.DefaultNamespace), cmp.Or(login, "-"), cmp.Or(r.CA, "-"))
	}
}

// contextChange returns a command that changes the file of contexts, and prints the text of change.
func contextChange(t *tool, c *cobra.Command, change func(all *profiles, name string) (string, error)) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := t.checkOutput(); err != nil {
			return err
		}
		all, err := loadProfiles()
		if err != nil {
			return err
		}
		done, err := change(&all, args[0])
		if err == nil {
			err = all.save()
		}
		if err != nil {
			return err
		}
		return t.confirm(c, done, nil)
	}
	return c
}

func newContextAdd(t *tool) *cobra.Command {
	var tokenFile string
	var force bool
	c := contextChange(t, &cobra.Command{
		Use:   "add NAME --server ADDRESSES",
		Short: "Save a context",
		Long: `Save --server, --namespace, --ca and --token-file under a name. The first context becomes the
current one. "rollcall login USER --context NAME" adds a login.`,
		Example: "  rollcall context add prod --server n1,n2,n3\n  rollcall context add test --server https://t1 --ca ca.pem -n test",
	}, func(all *profiles, name string) (string, error) {
		p, err := t.newProfile(name, tokenFile)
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
	t.namespaceFlag(c)
	return offline(c, "server", "ca")
}

// newProfile returns the context that the flags describe. Its files are verified, and have absolute paths.
func (t *tool) newProfile(name, tokenFile string) (p profile, err error) {
	if strings.ContainsFunc(name, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".-_", r)
	}) {
		return p, usagef("name is %q: it must consist of letters, digits, dots, hyphens and underscores", name)
	}
	if !t.given("server") {
		return p, usagef("the context needs its servers: add --server HOST:PORT,HOST:PORT")
	}
	servers, err := splitServers(t.server)
	if err != nil {
		return p, usageError{err}
	}
	p.Server = strings.Join(servers, ",")
	if t.given("namespace") {
		if naming.CheckKey(naming.ServiceKey{Namespace: t.namespace, Group: t.group, Name: "any"}) != nil {
			return p, usagef("namespace is %q: it must be an id that `rollcall namespace list` could show", t.namespace)
		}
		p.Namespace = t.namespace
	}
	if t.ca != "" {
		if _, err := t.trusted(); err != nil {
			return p, err
		}
		if p.CA, err = filepath.Abs(t.ca); err != nil {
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

func newContextUse(t *tool) *cobra.Command {
	return offline(contextChange(t, &cobra.Command{
		Use: "use CONTEXT", Short: "Make a context the current one",
		Example: "  rollcall context use prod\n  rollcall context use test && rollcall status",
	}, func(all *profiles, name string) (string, error) {
		p, err := all.find(name)
		all.Current = name
		return "commands now call " + p.Server + " (context " + name + ")", err
	}))
}

func newContextDelete(t *tool) *cobra.Command {
	return offline(contextChange(t, &cobra.Command{
		Use: "delete CONTEXT", Short: "Forget a context and its login",
		Example: "  rollcall context delete test\n  rollcall context list -o name | xargs -n1 rollcall context delete",
	}, func(all *profiles, name string) (string, error) {
		if _, err := all.find(name); err != nil {
			return "", err
		}
		if delete(all.Contexts, name); all.Current == name {
			all.Current = ""
		}
		logins := savedLogins()
		maps.DeleteFunc(logins, func(key string, _ login) bool {
			context, _ := splitLoginKey(key)
			return context == name
		})
		return "deleted the context " + name, saveLogins(logins)
	}))
}
