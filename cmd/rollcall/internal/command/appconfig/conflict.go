package appconfig

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// discardFlag adds --discard to a command whose write can have a conflict.
func (w *writeOptions) discardFlag(c *cobra.Command) {
	c.Flags().Int64Var(&w.discard, "discard", 0, "discard the change of this version, which the command has refused to overwrite")
}

// mentionConflict prints the changes that a write was refused for, or else those that it has discarded.
func mentionConflict(c *cobra.Command, r api.ConfigChanged, err error) {
	if e, refused := errors.AsType[*api.Error](err); refused {
		writeConflict(c.ErrOrStderr(), "conflict", e.Conflict)
		return
	}
	writeConflict(c.ErrOrStderr(), "discards", r.Discarded)
}

// writeConflict writes the author and the diff of each change of a conflict, which may be nil.
func writeConflict(w io.Writer, label string, conflict *api.Conflict) {
	if conflict == nil {
		return
	}
	for _, v := range conflict.Changes {
		name, action := v.Group+"/"+v.DataID, v.Action
		if v.Action == "restored" {
			action = fmt.Sprint("rolled back to version ", v.Origin)
		}
		if v.Release != "" {
			action = "gray release " + v.Release + " " + action
		}
		if v.Rollout != "" && v.Action == "stopped" {
			action = "rollout withdrawn"
		}
		line := fmt.Sprintf("%s version %d, %s by %s at %s", name, v.Number, action,
			cmp.Or(changedBy(v.ConfigState), "an unknown user"), changedAt(v.ConfigState))
		cli.Printf(w, "%s: %s\n", label, strings.TrimSuffix(line+": "+v.Note, ": "))
		if v.Rule.Addresses != "" {
			cli.Printf(w, "%s: for the clients with %s\n", name, ruleText(v.Rule))
		}
		if v.Diff != nil {
			writeServerDiff(w, true, name, v.Diff)
		}
	}
}

// mentionConflicts is [mentionConflict] for the items of a plan or a result.
func mentionConflicts(c *cobra.Command, result api.Imported) {
	for _, i := range result.Items {
		label := "discards"
		if i.Action == api.ImportRefused {
			label = "conflict"
		}
		writeConflict(c.ErrOrStderr(), label, i.Conflict)
	}
}

// explainConflicts replaces the error of a plan whose only faults are conflicts by one that says how to end them.
func (a *applyCommand) explainConflicts(plan api.Imported, err error) error {
	refused := slices.DeleteFunc(slices.Clone(plan.Items), func(i api.ImportedConfig) bool { return i.Action != api.ImportRefused })
	if len(refused) == 0 || slices.ContainsFunc(refused, func(i api.ImportedConfig) bool { return i.Conflict == nil }) {
		return err
	}
	steps := make([]string, len(refused))
	for n, i := range refused {
		steps[n] = "\n  " + a.takeChange(itemName(plan, i).ConfigKey(), i.Conflict)
	}
	if !slices.ContainsFunc(refused, func(i api.ImportedConfig) bool { return !isWithdrawal(i.Conflict) }) {
		return cli.Reword(err, errors.New("nothing was written, because this content was withdrawn before.\n"+
			"Correct the file that was the cause, and apply with --rollout; if none was, add --force-conflicts"))
	}
	const text = "nothing was written, because somebody has changed %s since the files were exported or applied.\n" +
		"Take the change into the files, and repeat your own edits on top of it:%s\n" +
		"To discard it instead, add --force-conflicts"
	return cli.Reword(err, fmt.Errorf(text, countConfigs(len(refused)), strings.Join(steps, "")))
}

// isWithdrawal reports whether a file has a content whose rollout was withdrawn.
func isWithdrawal(c *api.Conflict) bool {
	return len(c.Changes) > 0 && c.Changes[0].Action == "stopped"
}

// takeChange returns the step that brings the change of a conflict into the files.
func (a *applyCommand) takeChange(k naming.ServiceKey, conflict *api.Conflict) string {
	name := k.Group + "/" + k.Name
	switch {
	case len(conflict.Changes) == 0:
		return "have a user who may read " + name + " export it again"
	case conflict.Changes[0].Action == "removed":
		return "delete the file of " + name
	case isWithdrawal(conflict):
		return "correct the file of " + name + ": its rollout was withdrawn"
	case conflict.Changes[0].Release != "":
		return "promote or stop the gray releases of " + name + ": see " + hint.Config("gray list", k)
	case a.query.FromNamespace != "": // an export would mix the files of two namespaces
		return "copy what must stay of " + name + " into its file, and then add --force-conflicts"
	case a.files.Dump || isZipName(a.source):
		return "export the namespace " + k.Namespace + " again, and edit " + name + " in that export"
	}
	export := fmt.Sprintf("rollcall appconfig export %s --force -n %s --group %s --name %s%s",
		hint.Quote(a.source), k.Namespace, k.Group, k.Name, a.GivenServer())
	for _, f := range a.files.Files {
		// An export takes a file in no directory for one of the default group.
		if f.Group == k.Group && f.DataID == k.Name && k.Group != naming.DefaultGroup && !strings.Contains(f.Path, "/") {
			return "delete " + hint.Quote(filepath.Join(a.source, f.Path)) + ", and run " + export
		}
	}
	return export
}
