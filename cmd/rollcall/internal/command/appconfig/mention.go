package appconfig

import (
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// mentionReleases warns of the gray releases that a change has found, if any.
func mentionReleases(c *cobra.Command, k naming.ServiceKey, gray *api.GrayReleases) {
	switch {
	case gray == nil:
	case gray.Ended:
		cli.Printf(c.ErrOrStderr(), "warning: the removal of %s also ends %s\n", configText(k), releasesText(gray))
	default:
		cli.Printf(c.ErrOrStderr(), "warning: %s has %s, whose clients keep their content: see %s\n",
			k.Name, releasesText(gray), hint.Config("gray list", k))
	}
}

// mentionUndo prints the command that undoes a batch.
func mentionUndo(c *cobra.Command, batch string) {
	cli.Printf(c.ErrOrStderr(), "to undo this: rollcall appconfig undo %s\n", batch)
}

// releasesText names gray releases, or counts them if their names are unknown.
func releasesText(gray *api.GrayReleases) string {
	switch len(gray.Names) {
	case 0:
		return cli.Counted(gray.Count, "gray release")
	case 1:
		return "the gray release " + gray.Names[0]
	}
	return "the gray releases " + strings.Join(gray.Names, " and ") // a name can have commas
}
