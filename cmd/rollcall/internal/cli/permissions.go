package cli

import (
	"errors"
	"io"

	"github.com/spf13/cobra"
)

const hiddenClients = "clients are identified only to users who may write their service or configuration, or have the role monitor"

// NoteHiddenClients explains why a result only counts its clients.
func NoteHiddenClients(c *cobra.Command) { Printf(c.ErrOrStderr(), "note: %s\n", hiddenClients) }

// PrintCount prints a list of clients of which the caller gets only a count. -o name fails, because an empty output
// would mean that there are none.
func (t *Tool) PrintCount(c *cobra.Command, list any, count string) error {
	if t.Output == "name" {
		return errors.New("-o name cannot print the " + count + ": " + hiddenClients)
	}
	defer NoteHiddenClients(c)
	return t.Print(c.OutOrStdout(), list, func(w io.Writer) { Printf(w, "%s\n", count) })
}

// NotePartial says that the server has filtered a list by the permissions of the caller.
func NotePartial(c *cobra.Command) {
	Printf(c.ErrOrStderr(), "note: this is only what you may see; there may be more\n")
}
