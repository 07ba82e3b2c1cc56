package appconfig

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

func newHistory(t *cli.Tool) *cobra.Command {
	var all bool
	const short = "List the previous versions of a configuration, also after its removal"
	c := t.Command(cli.Spec{
		Name:  "history",
		Args:  []cli.Arg{dataIDArg(t)},
		Short: short,
		Long: short + `, the newest first.

Each change gets the next VERSION, which never changes. rollback takes it with --to, and get with --number.

JSON and YAML have the five newest previous versions with their contents; with --all, the rows of the table.`,
		Example: `  rollcall appconfig history shop.yaml
  rollcall appconfig history shop.yaml --all -o json`,
		Options: cli.Output,
		Call: func(c *cobra.Command, cl *client.Admin, args []string) error {
			k, read := keyOf(t, args[0]), readHistory
			if !all && t.Output != "table" && !t.Wide() {
				read = previousContents
			}
			versions, err := read(c, cl, k)
			if err != nil {
				return err
			}
			rows := slices.DeleteFunc(slices.Clone(versions), func(s api.ConfigState) bool { return !all && s.Position == 0 })
			if !t.Structured() && !all && len(rows) == 0 {
				cli.Printf(c.ErrOrStderr(), "note: %s has no previous version; --all also lists the live one\n", configText(k))
			}
			return t.Print(c.OutOrStdout(), versions, func(w io.Writer) { historyTable(all).Write(w, t.Wide(), rows) })
		},
	})
	c.Flags().BoolVar(&all, "all", false, "also list the live version, removals and gray releases")
	t.Watchable(c)
	return c
}

func readHistory(c *cobra.Command, cl *client.Admin, k naming.ServiceKey) ([]api.ConfigState, error) {
	versions, err := cl.ConfigHistory(c.Context(), k)
	if client.LacksRoute(err) {
		return legacyHistory(c, cl, k)
	}
	return versions, err
}

func historyTable(all bool) cli.Table[api.ConfigState] {
	return cli.Table[api.ConfigState]{
		{Header: "VERSION", Cell: func(s api.ConfigState) any { return numberCell(s.Number) }},
		{Header: "ACTION", Omit: !all, Cell: func(s api.ConfigState) any {
			if s.Origin != 0 {
				return fmt.Sprint(cmp.Or(s.Action, "-"), " version ", s.Origin)
			}
			return cmp.Or(s.Action, "-")
		}},
		{Header: "STATE", Omit: !all, Cell: func(s api.ConfigState) any { return stateCell(s, "live", s.Live) }},
		{Header: "RELEASE", Omit: !all, Cell: func(s api.ConfigState) any { return cmp.Or(s.Release, "-") }},
		{Header: "BYTES", Cell: func(s api.ConfigState) any { return numberCell(s.Bytes) }},
		{Header: "MD5", Cell: func(s api.ConfigState) any { return cmp.Or(s.MD5, "-") }},
		{Header: "PUBLISHED", Cell: func(s api.ConfigState) any { return changedAt(s) }},
		{Header: "BY", Cell: func(s api.ConfigState) any { return changedBy(s) }},
		{Header: "NOTE", Cell: func(s api.ConfigState) any { return cmp.Or(s.Note, "-") }},
	}
}
