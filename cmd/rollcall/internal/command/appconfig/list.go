package appconfig

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

// configList has the options of appconfig list.
type configList struct {
	tool          *cli.Tool
	query         api.ConfigsQuery
	allNamespaces bool
}

func newConfigList(t *cli.Tool) *cobra.Command {
	l := &configList{tool: t}
	c := &cobra.Command{Use: "list", Aliases: []string{"ls"}, Short: "List the configurations of a namespace; with --group those of one group", Args: cobra.NoArgs, RunE: l.run}
	f := c.Flags()
	f.BoolVarP(&l.allNamespaces, "all-namespaces", "A", false, "list the configurations of all namespaces")
	f.StringVar(&l.query.DataID, "name", "", "only those whose data id matches this pattern, in which * stands for any text")
	f.StringVar(&l.query.App, "app", "", "only those of this application")
	f.StringVar(&l.query.Tag, "tag", "", "only those with this tag")
	f.StringVar(&l.query.Type, "type", "", "only those of this type, such as yaml")
	f.BoolVar(&l.query.Gray, "gray", false, "only those with gray releases, also if they have no main content")
	return c
}

func (l *configList) run(c *cobra.Command, _ []string) error {
	t, q := l.tool, l.query
	if err := t.Check(); err != nil {
		return err
	}
	switch q.Type = configType(q.Type); {
	case q.Type == "" && l.query.Type != "":
		return unknownConfigType(l.query.Type)
	case l.allNamespaces && t.Given("namespace"):
		return cli.Usagef("--all-namespaces and --namespace exclude each other: leave one out")
	case l.allNamespaces && t.Output == "name":
		return cli.Usagef("-o name cannot tell namespaces apart: leave out --all-namespaces, or use -o json")
	}
	what := "configuration"
	if t.Given("group") {
		q.Group, what = t.Group, what+" in the group "+t.Group
	}
	if l.query != (api.ConfigsQuery{}) {
		what += " that the filters select"
	}
	if q.Namespace = t.Namespace; l.allNamespaces {
		q.Namespace = api.AllNamespaces
	}
	all, err := l.fetch(c, q)
	switch {
	case err != nil:
		return err
	case !l.allNamespaces:
		t.NoteEmpty(c, len(all), what)
	case len(all) == 0 && !t.Structured():
		cli.Printf(c.ErrOrStderr(), "note: no namespace has a %s\n", what)
	}
	return t.Print(c.OutOrStdout(), all, func(w io.Writer) { l.table(w, all) })
}

func (l *configList) fetch(c *cobra.Command, q api.ConfigsQuery) ([]api.ConfigState, error) {
	cl, err := l.tool.Client()
	if err != nil {
		return nil, err
	}
	all, err := cl.FindConfigs(c.Context(), q)
	if !client.LacksRoute(err) {
		return all, err
	}
	if err := lacksOptions(c, "all-namespaces", "gray", "app", "tag"); err != nil {
		return nil, err
	}
	all, err = cl.Configs(c.Context(), q.Namespace)
	return slices.DeleteFunc(all, func(s api.ConfigState) bool {
		return cmp.Or(q.Group, s.Group) != s.Group || cmp.Or(q.Type, s.Type) != s.Type || !naming.Matches(cmp.Or(q.DataID, "*"), s.DataID)
	}), err
}

func (l *configList) table(w io.Writer, all []api.ConfigState) {
	row := func(namespace, dataID, group, kind, bytes, at, by, number, state, app, tags, description string) {
		if l.allNamespaces || l.tool.Namespace == api.AllNamespaces {
			cli.Printf(w, "%s\t", namespace)
		}
		cli.Printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s", dataID, group, kind, bytes, at, by, number, state)
		if l.tool.Wide() {
			cli.Printf(w, "\t%s\t%s\t%s", app, tags, description)
		}
		cli.Printf(w, "\n")
	}
	row("NAMESPACE", "DATAID", "GROUP", "TYPE", "BYTES", "CHANGED", "BY", "VERSION", "STATE", "APP", "TAGS", "DESCRIPTION")
	for _, s := range all {
		var marks []string
		if s.ReleaseCount > 0 {
			marks = append(marks, "gray")
		}
		if s.Broken {
			marks = append(marks, "broken")
		}
		state := cmp.Or(strings.Join(marks, ","), "-")
		row(s.Namespace, s.DataID, s.Group, s.Type, fmt.Sprint(s.Bytes), changedAt(s), changedBy(s), numberCell(s.Number), state, cmp.Or(s.App, "-"), cmp.Or(s.Tags, "-"), s.Description)
	}
}
