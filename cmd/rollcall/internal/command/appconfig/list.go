package appconfig

import (
	"cmp"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
)

// listCommand has the options of appconfig list.
type listCommand struct {
	tool  *cli.Tool
	query api.ConfigsQuery
}

func newList(t *cli.Tool) *cobra.Command {
	l := &listCommand{tool: t}
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List the configurations of a namespace; with --group those of one group",
		Example: `  rollcall appconfig list
  rollcall appconfig list -A --name 'shop-*' --type yaml`,
		Options: cli.Output,
		Check:   l.check,
		Call:    l.run,
	})
	f := c.Flags()
	f.StringVar(&l.query.DataID, "name", "", "only those whose data id matches this pattern, in which * stands for any text")
	f.StringVar(&l.query.App, "app", "", "only those of this application")
	f.StringVar(&l.query.Tag, "tag", "", "only those with this tag")
	cli.StringFlag(f, input.Word, &l.query.Type, "type", "", "only those of this type, such as yaml")
	f.BoolVar(&l.query.Gray, "gray", false, "only those with gray releases, also if they have no main content")
	completeType(c)
	t.AllNamespacesFlag(c)
	t.Watchable(c)
	return c
}

func (l *listCommand) check(*cobra.Command, []string) error {
	if l.query.Type != "" && parseType(l.query.Type) == "" {
		return unknownType(l.query.Type)
	}
	if l.tool.AllNamespaces && l.tool.Given("namespace") {
		return cli.Usagef("--all-namespaces and --namespace exclude each other: leave one out")
	}
	return nil
}

func (l *listCommand) run(c *cobra.Command, cl *admin.Client, _ []string) error {
	t, q := l.tool, l.query
	q.Namespace, q.Type = t.ListedNamespace(), parseType(q.Type)
	what := "configuration"
	if t.Given("group") {
		q.Group, what = t.Group, what+" in the group "+t.Group
	}
	if l.query != (api.ConfigsQuery{}) {
		what += " that the filters select"
	}
	all, err := cl.FindConfigs(c.Context(), q)
	if err != nil {
		return err
	}
	t.NoteEmpty(c, len(all), what)
	return listTable(q.Namespace == api.AllNamespaces).Print(t, c, all, all, dataIDOf)
}

func listTable(allNamespaces bool) cli.Table[api.ConfigState] {
	return cli.Table[api.ConfigState]{
		{Header: "NAMESPACE", Omit: !allNamespaces, Cell: func(s api.ConfigState) any { return s.Namespace }},
		{Header: "DATAID", Cell: func(s api.ConfigState) any { return s.DataID }},
		{Header: "GROUP", Cell: func(s api.ConfigState) any { return s.Group }},
		{Header: "TYPE", Cell: func(s api.ConfigState) any { return s.Type }},
		{Header: "BYTES", Cell: func(s api.ConfigState) any { return s.Bytes }},
		{Header: "CHANGED", Cell: func(s api.ConfigState) any { return changedAt(s) }},
		{Header: "BY", Cell: func(s api.ConfigState) any { return changedBy(s) }},
		{Header: "VERSION", Cell: func(s api.ConfigState) any { return numberCell(s.Number) }},
		{Header: "STATE", Cell: func(s api.ConfigState) any { return stateCell(s, "gray", s.ReleaseCount > 0) }},
		{Header: "APP", Wide: true, Cell: func(s api.ConfigState) any { return cmp.Or(s.App, "-") }},
		{Header: "TAGS", Wide: true, Cell: func(s api.ConfigState) any { return cmp.Or(s.Tags, "-") }},
		{Header: "DESCRIPTION", Wide: true, Cell: func(s api.ConfigState) any { return s.Description }},
	}
}
