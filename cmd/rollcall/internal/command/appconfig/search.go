package appconfig

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
)

// searchCommand has the options of appconfig search.
type searchCommand struct {
	tool        *cli.Tool
	pattern     string
	ignoreCase  bool
	showSecrets bool
}

func newSearch(t *cli.Tool) *cobra.Command {
	s := &searchCommand{tool: t}
	c := t.Command(cli.Spec{
		Name:  "search",
		Args:  []cli.Arg{{Name: "TEXT"}},
		Short: "Find the lines of configurations that have a text",
		Reads: true,
		Long: `Find the lines that have a text, in the live contents and gray releases that you may read. It searches all
namespaces and groups, unless --namespace or --group names one. The text is no pattern. Secret configurations are
not searched, and passwords in the result are masked.

It exits with 0 if there is a match, and with 1 if there is none or the search fails. Only a complete search
prints a result, so --jq length prints 0 if there is certainly no match.`,
		Example: `  rollcall appconfig search db1.internal
  rollcall appconfig search -i password -n test -o json`,
		Options: cli.Output,
		Check:   s.check,
		Call:    s.run,
	})
	c.Flags().BoolVarP(&s.ignoreCase, "ignore-case", "i", false, "treat upper and lower case as equal")
	c.Flags().StringVar(&s.pattern, "name", "", "only in those whose data id matches this pattern, in which * stands for any text")
	showSecretsFlag(c, &s.showSecrets)
	t.AllNamespacesFlag(c)
	return c
}

func (s *searchCommand) check(_ *cobra.Command, args []string) error {
	switch t := s.tool; {
	case strings.ContainsAny(args[0], "\r\n"):
		return cli.Usagef("TEXT is empty or has a line break: search for a part of one line")
	case t.Output == "name" && !t.Given("namespace"):
		return cli.Usagef("-o name cannot tell namespaces apart: add --namespace, or use -o json")
	}
	return nil
}

func (s *searchCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	t := s.tool
	in := api.ConfigSearchQuery{Namespace: api.AllNamespaces, Group: namedGroup(t), DataID: s.pattern, Page: api.Page{Size: api.MaxPageSize}}
	if t.Given("namespace") {
		in.Namespace = t.Namespace
	}
	found, err := s.fetch(c, cl, in, args[0])
	switch {
	case err != nil:
		return err
	case len(found) > 0 || t.Structured():
		err = t.Print(c.OutOrStdout(), found, func(w io.Writer) { matchTable().Write(w, t.Wide(), matchRows(found)) })
	}
	if err == nil && len(found) == 0 {
		where := cli.ScopeText(in.Namespace, in.Group)
		if s.pattern != "" {
			where += " whose data id matches " + s.pattern
		}
		return fmt.Errorf("the text is in none of the configurations that you may read in %s: check its spelling, or try --ignore-case", where)
	}
	return err
}

func (s *searchCommand) fetch(c *cobra.Command, cl *admin.Client, in api.ConfigSearchQuery, text string) ([]api.ConfigMatch, error) {
	found := []api.ConfigMatch{}
	asked := api.ConfigSearch{Text: text, IgnoreCase: s.ignoreCase, ShowSecrets: s.showSecrets}
	for match, err := range cl.SearchConfigs(c.Context(), in, asked) {
		if err != nil {
			return nil, err
		}
		found = append(found, match)
	}
	return found, nil
}

// matchRow is a matching line, or the count of the lines that the server has left out.
type matchRow struct{ namespace, group, name, line, text string }

func matchRows(found []api.ConfigMatch) (rows []matchRow) {
	for _, m := range found {
		name := m.DataID
		if m.Release != "" {
			name += " (gray " + m.Release + ")"
		}
		for _, l := range m.Lines {
			rows = append(rows, matchRow{m.Namespace, m.Group, name, fmt.Sprint(l.Line), strings.TrimSpace(l.Excerpt)})
		}
		if more := m.Count - len(m.Lines); more > 0 {
			rows = append(rows, matchRow{m.Namespace, m.Group, name, "-", fmt.Sprintf("and %d more", more)})
		}
	}
	return rows
}

func matchTable() cli.Table[matchRow] {
	return cli.Table[matchRow]{
		{Header: "NAMESPACE", Cell: func(r matchRow) any { return r.namespace }},
		{Header: "GROUP", Cell: func(r matchRow) any { return r.group }},
		{Header: "DATAID", Cell: func(r matchRow) any { return r.name }},
		{Header: "LINE", Cell: func(r matchRow) any { return r.line }},
		{Header: "TEXT", Cell: func(r matchRow) any { return r.text }},
	}
}
