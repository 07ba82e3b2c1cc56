package cluster

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

// maxShown limits the differences of one action and kind in a table, and the details of each.
const maxShown = 20

// differencesTable lists what a restore changes; with wide all of it.
func differencesTable(w io.Writer, done api.Restored, wide bool) {
	var labels map[string]string
	if done.DryRun {
		labels = map[string]string{
			api.BackupRemoved: "would remove", api.BackupAltered: "would alter", api.BackupAdded: "would add",
		}
	}
	details := func(verb string, names []string) string {
		switch {
		case len(names) == 0:
			return ""
		case len(names) > maxShown && !wide:
			return fmt.Sprintf("; %s %s and %d more", verb, strings.Join(names[:maxShown], ", "), len(names)-maxShown)
		}
		return "; " + verb + " " + strings.Join(names, ", ")
	}
	totals, seen := make(map[[2]string]int), make(map[[2]string]int)
	for _, d := range done.Differences {
		totals[[2]string{d.Action, d.Kind}]++
	}
	for _, d := range done.Differences {
		group, label := [2]string{d.Action, d.Kind}, cmp.Or(labels[d.Action], d.Action)
		switch {
		case seen[group] < maxShown || wide:
			cli.Printf(w, "%s\t%s %s%s\n", label, d.Kind, d.Name,
				details("changes", d.Fields)+details("brings back", d.Grants)+details("revokes", d.Revokes))
		case seen[group] == maxShown:
			cli.Printf(w, "%s\t%s: %d more, which -o wide lists\n", label, d.Kind, totals[group]-maxShown)
		}
		seen[group]++
	}
}
