package access

import (
	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
)

// printChange prints what a command has changed, or returns the error of the change.
func printChange(t *cli.Tool, c *cobra.Command, done string, err error) error {
	if err != nil {
		return err
	}
	return t.Confirm(c, done, nil)
}
