package appconfig

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

// configSearch has the options of appconfig search.
type configSearch struct {
	tool       *cli.Tool
	pattern    string
	ignoreCase bool
}

func newConfigSearch(t *cli.Tool) *cobra.Command {
	s := &configSearch{tool: t}
	c := &cobra.Command{
		Use:   "search TEXT",
		Short: "Find the lines of configurations that have a text",
		Long: `Find the lines that have a text, in the live contents and gray releases that you may read. It searches all
namespaces and groups, unless --namespace or --group names one. The text is no pattern.

It exits with 0 if there is a match, and with 1 if there is none or the search fails. Only a complete search
prints a result, so --jq length prints 0 if there is certainly no match.`,
		Args: cobra.ExactArgs(1),
		RunE: s.run,
	}
	c.Flags().BoolVarP(&s.ignoreCase, "ignore-case", "i", false, "treat upper and lower case as equal")
	c.Flags().StringVar(&s.pattern, "name", "", "only in those whose data id matches this pattern, in which * stands for any text")
	return c
}

func (s *configSearch) run(c *cobra.Command, args []string) error {
	t := s.tool
	if err := t.Check(); err != nil {
		return err
	}
	switch {
	case args[0] == "" || strings.ContainsAny(args[0], "\r\n"):
		return cli.Usagef("TEXT is empty or has a line break: search for a part of one line")
	case t.Output == "name" && !t.Given("namespace"):
		return cli.Usagef("-o name cannot tell namespaces apart: add --namespace, or use -o json")
	}
	in := api.ConfigSearchQuery{Namespace: api.AllNamespaces, DataID: s.pattern, Page: api.Page{Size: api.MaxPageSize}}
	if t.Given("namespace") {
		in.Namespace = t.Namespace
	}
	if t.Given("group") {
		in.Group = t.Group
	}
	found, err := s.fetch(c, in, args[0])
	switch {
	case client.LacksRoute(err):
		return errors.New("this server is Nacos or an earlier release, which cannot search: upgrade the node")
	case err != nil:
		return err
	case len(found) > 0 || t.Structured():
		err = t.Print(c.OutOrStdout(), found, func(w io.Writer) { matchesTable(w, found) })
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

func (s *configSearch) fetch(c *cobra.Command, in api.ConfigSearchQuery, text string) ([]api.ConfigMatch, error) {
	cl, err := s.tool.Client()
	if err != nil {
		return nil, err
	}
	found := []api.ConfigMatch{}
	for match, err := range cl.SearchConfigs(c.Context(), in, api.ConfigSearch{Text: text, IgnoreCase: s.ignoreCase}) {
		if err != nil {
			return nil, err
		}
		found = append(found, match)
	}
	return found, nil
}

func matchesTable(w io.Writer, found []api.ConfigMatch) {
	cli.Printf(w, "NAMESPACE\tGROUP\tDATAID\tLINE\tTEXT\n")
	for _, m := range found {
		name := m.DataID
		if m.Release != "" {
			name += " (gray " + m.Release + ")"
		}
		for _, l := range m.Lines {
			cli.Printf(w, "%s\t%s\t%s\t%d\t%s\n", m.Namespace, m.Group, name, l.Line, strings.TrimSpace(l.Excerpt))
		}
		if more := m.Count - len(m.Lines); more > 0 {
			cli.Printf(w, "%s\t%s\t%s\t-\tand %d more\n", m.Namespace, m.Group, name, more)
		}
	}
}
