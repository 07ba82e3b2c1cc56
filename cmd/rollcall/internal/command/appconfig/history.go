package appconfig

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
)

func newHistory(t *cli.Tool) *cobra.Command {
	var all bool
	const short = "List the versions of a configuration, also after its removal"
	c := t.Command(cli.Spec{
		Name:     "history",
		Lists:    true,
		Args:     []cli.Arg{dataIDArg(t)},
		Short:    short,
		Keywords: []string{"log", "versions"},
		Reads:    true,
		Long: short + `, the newest first.

Each change gets the next VERSION, which never changes. rollback takes it with --to, and get with --number.
BATCH is the apply, import or clone that has written a version; undo takes its ID.
APPROVAL is the proposal that has written it, with its approver; BY is then the author.`,
		Example: `  rollcall appconfig history shop.yaml
  rollcall appconfig history shop.yaml --all -o json`,
		Options: cli.Output,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			versions, err := cl.ConfigHistory(c.Context(), keyOf(t, args[0]))
			if err != nil {
				return err
			}
			rows := slices.DeleteFunc(versions, func(s api.ConfigState) bool { return !all && s.Release != "" })
			return t.Print(c.OutOrStdout(), rows, func(w io.Writer) { historyTable(all, rows).Write(w, t.Wide(), rows) })
		},
	})
	c.Flags().BoolVar(&all, "all", false, "also list the versions of gray releases")
	t.Watchable(c)
	return c
}

func historyTable(all bool, rows []api.ConfigState) cli.Table[api.ConfigState] {
	batches := slices.ContainsFunc(rows, func(s api.ConfigState) bool { return s.Batch.ID != "" })
	approvals := slices.ContainsFunc(rows, func(s api.ConfigState) bool { return s.Approval.Proposal != "" })
	return cli.Table[api.ConfigState]{
		{Header: "VERSION", Cell: func(s api.ConfigState) any { return numberCell(s.Number) }},
		{Header: "ACTION", Cell: func(s api.ConfigState) any {
			if s.Action == "restored" && s.Origin != 0 {
				return fmt.Sprint("rolled back to version ", s.Origin)
			}
			if s.Origin != 0 {
				return fmt.Sprint(cmp.Or(s.Action, "-"), " version ", s.Origin)
			}
			return cmp.Or(s.Action, "-")
		}},
		{Header: "STATE", Cell: func(s api.ConfigState) any { return stateCell(s, "live", s.Live) }},
		{Header: "RELEASE", Omit: !all, Cell: func(s api.ConfigState) any { return cmp.Or(s.Release, "-") }},
		{Header: "BYTES", Cell: func(s api.ConfigState) any { return numberCell(s.Bytes) }},
		{Header: "MD5", Cell: func(s api.ConfigState) any { return cmp.Or(s.MD5, "-") }},
		{Header: "PUBLISHED", Cell: func(s api.ConfigState) any { return changedAt(s) }},
		{Header: "BY", Cell: func(s api.ConfigState) any { return changedBy(s) }},
		{Header: "APPROVAL", Omit: !approvals, Cell: func(s api.ConfigState) any {
			if s.Approval.Proposal == "" {
				return "-"
			}
			return s.Approval.Proposal + " by " + s.Approval.Approver + emergencyText(s.Approval.Emergency)
		}},
		{Header: "BATCH", Omit: !batches, Cell: func(s api.ConfigState) any {
			if s.Batch.ID == "" {
				return "-"
			}
			return s.Batch.ID + " (" + batchText(s.Batch) + ")"
		}},
		{Header: "NOTE", Cell: func(s api.ConfigState) any { return cmp.Or(s.Note, "-") }},
	}
}
