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

func newConfigHistory(t *cli.Tool) *cobra.Command {
	var all bool
	const short = "List the previous versions of a configuration, also after its removal"
	c := configCommand(t, "history DATAID", short, cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) (err error) {
		var versions []api.ConfigState
		former := !all && t.Output != "table" && !t.Wide()
		if !former {
			if versions, err = cl.ConfigHistory(c.Context(), k); client.LacksRoute(err) {
				err = lacksOptions(c, "all")
				former = err == nil
			}
		}
		if former {
			versions, err = formerVersions(c, cl, k)
		}
		if err != nil {
			return err
		}
		if !t.Structured() && !all && !slices.ContainsFunc(versions, func(s api.ConfigState) bool { return s.Position != 0 }) {
			cli.Printf(c.ErrOrStderr(), "note: %s has no previous version; --all also lists the live one\n", configText(k))
		}
		table := formerTable
		if all {
			table = historyTable
		}
		return t.Print(c.OutOrStdout(), versions, func(w io.Writer) { table(w, versions) })
	})
	c.Long = short + `, the newest first.

Each change gets the next VERSION, which never changes. rollback takes it with --to, and get with --number.

JSON and YAML have the five newest previous versions with their contents; with --all, the rows of the table.`
	c.Flags().BoolVar(&all, "all", false, "also list the live version, removals and gray releases")
	return c
}

func formerTable(w io.Writer, versions []api.ConfigState) {
	cli.Printf(w, "VERSION\tBYTES\tMD5\tPUBLISHED\tBY\tNOTE\n")
	for _, s := range versions {
		if s.Position != 0 {
			cli.Printf(w, "%s\t%d\t%s\t%s\t%s\t%s\n", numberCell(s.Number), s.Bytes, s.MD5, changedAt(s), changedBy(s), cmp.Or(s.Note, "-"))
		}
	}
}

func historyTable(w io.Writer, versions []api.ConfigState) {
	cli.Printf(w, "VERSION\tACTION\tSTATE\tRELEASE\tBYTES\tMD5\tPUBLISHED\tBY\tNOTE\n")
	for _, s := range versions {
		action := cmp.Or(s.Action, "-")
		if s.Origin != 0 {
			action += fmt.Sprint(" version ", s.Origin)
		}
		var marks []string
		if s.Live {
			marks = append(marks, "live")
		}
		if s.Broken {
			marks = append(marks, "broken")
		}
		cli.Printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", numberCell(s.Number), action, cmp.Or(strings.Join(marks, ","), "-"),
			cmp.Or(s.Release, "-"), numberCell(s.Bytes), cmp.Or(s.MD5, "-"), changedAt(s), changedBy(s), cmp.Or(s.Note, "-"))
	}
}
