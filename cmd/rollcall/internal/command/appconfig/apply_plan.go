package appconfig

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/text/printable"
)

// importedName names an item, with its namespace if the result has several.
func importedName(i api.ImportedConfig) string {
	return strings.TrimPrefix(i.Namespace+"/"+i.Group+"/"+i.DataID, "/")
}

// reportImported prints a result, if there is one, and returns its error.
func reportImported(t *cli.Tool, c *cobra.Command, result api.Imported, err error) error {
	if err != nil && len(result.Items) == 0 {
		return err
	}
	warnOf(c, result)
	if !printsProposalID(t, c) {
		err = errors.Join(printImported(t, c, result), err)
	}
	for _, i := range result.Items {
		mentionReleases(c, itemName(result, i).ConfigKey(), i.Gray)
	}
	if result.ApprovalRequired && err == nil {
		mentionApproval(c, result.Namespace)
	}
	if result.Batch != "" && result.Rollout == "" && !t.Structured() {
		mentionUndo(c, result.Batch)
	}
	return err
}

func warnOf(c *cobra.Command, result api.Imported) {
	for _, text := range result.Warnings {
		cli.Printf(c.ErrOrStderr(), "warning: %s\n", text)
	}
	mentionConflicts(c, result)
}

// confirmPlan shows a plan, and asks whether to apply it.
func confirmPlan(t *cli.Tool, c *cobra.Command, plan api.Imported, question string) error {
	if !t.Yes {
		w := c.ErrOrStderr()
		warnOf(c, plan)
		writePlannedDiffs(t, w, true, plan)
		table := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
		importedTable(t, printable.Writer(table), plan)
		if err := table.Flush(); err != nil {
			return err
		}
	}
	return t.ConfirmFirst(c, question)
}

// isOutdatedPlan reports whether the server has refused a plan, and has answered with the present one.
func isOutdatedPlan(result api.Imported, err error) bool {
	return cli.HasCode(err, api.CodeConflict) && result.Plan != ""
}

// lacksApproval reports whether the server has written nothing, because the changes can only be proposed.
func lacksApproval(result api.Imported, err error) bool {
	return cli.HasCode(err, api.CodeApprovalRequired) && result.Batch == ""
}

// errOutdatedPlan returns the error for a plan that was refused, with its differences from the present one.
func errOutdatedPlan(shown, present api.Imported) error {
	const text = "nothing was changed, because configurations have changed since the plan was made. Run the command again"
	return errors.New(strings.Join(append([]string{text}, planDifferences(shown, present)...), "\n  "))
}

// printImported prints a plan or a result.
func printImported(t *cli.Tool, c *cobra.Command, result api.Imported) error {
	if !t.Structured() && t.Output != "name" {
		writePlannedDiffs(t, c.OutOrStdout(), t.Terminals.Out, result)
	}
	names := cli.NamesOf(shownItems(t, result), func(i api.ImportedConfig) string { return i.DataID })
	return t.PrintList(c, result, names, func(w io.Writer) { importedTable(t, w, result) })
}

// shownItems returns the configurations that change or have a problem; with -o wide all.
func shownItems(t *cli.Tool, result api.Imported) []api.ImportedConfig {
	refused := slices.ContainsFunc(result.Items, func(i api.ImportedConfig) bool { return i.Action == api.ImportRefused })
	return slices.DeleteFunc(slices.Clone(result.Items), func(i api.ImportedConfig) bool {
		return !t.Wide() && (i.Action == api.ImportUnchanged && i.Problem == "" || i.Action == api.ImportPending && refused)
	})
}

// writePlannedDiffs prints the diffs of changed configurations; with -o wide also those of created and removed ones.
func writePlannedDiffs(t *cli.Tool, w io.Writer, terminal bool, plan api.Imported) {
	for _, i := range plan.Items {
		if i.Diff == nil || i.Action != api.ImportChanged && !t.Wide() {
			continue
		}
		writeServerDiff(w, terminal, importedName(i), i.Diff)
		if i.Diff.Truncated {
			cli.Printf(w, "%s: the diff is truncated; rollcall appconfig diff prints all of it\n", importedName(i))
		}
	}
}

// importedTable writes the items, and the sums of each namespace.
func importedTable(t *cli.Tool, w io.Writer, result api.Imported) {
	for _, i := range shownItems(t, result) {
		cli.Printf(w, "%s\t%s", i.Action, importedName(i))
		if facts := plannedFacts(i); facts != "" {
			cli.Printf(w, " (%s)", facts)
		}
		if i.Problem != "" {
			cli.Printf(w, ": %s", i.Problem)
		}
		cli.Printf(w, "\n")
	}
	counts := make(map[string]map[string]int) // by namespace and action
	for _, i := range result.Items {
		namespace := cmp.Or(i.Namespace, result.Namespace)
		if counts[namespace] == nil {
			counts[namespace] = make(map[string]int)
		}
		counts[namespace][i.Action]++
	}
	for _, namespace := range slices.Sorted(maps.Keys(counts)) {
		var sums []string
		for _, action := range []string{
			api.ImportCreated, api.ImportChanged, api.ImportRemoved, api.ImportUnchanged,
			api.ImportSkipped, api.ImportRefused, api.ImportFailed, api.ImportPending,
		} {
			if n := counts[namespace][action]; n > 0 {
				sums = append(sums, fmt.Sprint(n, " ", action))
			}
		}
		cli.Printf(w, "namespace %s: %s", namespace, strings.Join(sums, ", "))
		if result.DryRun {
			cli.Printf(w, " (dry run: nothing was written)")
		}
		if result.Rollout != "" {
			cli.Printf(w, " (rolling out)")
		}
		cli.Printf(w, "\n")
	}
}

// plannedFacts describes what a planned change replaces, and whom it reaches.
func plannedFacts(i api.ImportedConfig) string {
	var facts []string
	if i.Seen > 0 {
		facts = append(facts, fmt.Sprint("version ", i.Seen))
	}
	if i.Releases > 0 {
		facts = append(facts, cli.Counted(i.Releases, "gray release"))
	}
	if i.Listeners != nil && (*i.Listeners > 0 || i.Action != api.ImportCreated) {
		facts = append(facts, cli.Counted(*i.Listeners, "listener"))
		if i.GrayListeners > 0 {
			facts = append(facts, fmt.Sprintf("%d of them staying on a gray release", i.GrayListeners))
		}
	}
	return strings.Join(facts, ", ")
}

// planDifferences returns a line for each configuration on which the present plan differs from the one that was shown.
func planDifferences(shown, present api.Imported) []string {
	states := make(map[string][2]string)
	for side, plan := range []api.Imported{shown, present} {
		for _, i := range plan.Items {
			i.Listeners = nil
			state := states[importedName(i)]
			state[side] = i.Action
			if facts := plannedFacts(i); facts != "" {
				state[side] += " (" + facts + ")"
			}
			states[importedName(i)] = state
		}
	}
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(states)) {
		if s := states[name]; s[0] != s[1] {
			lines = append(lines, fmt.Sprintf("%s: planned %s, now %s", name, cmp.Or(s[0], "nothing"), cmp.Or(s[1], "nothing")))
		}
	}
	return lines
}
