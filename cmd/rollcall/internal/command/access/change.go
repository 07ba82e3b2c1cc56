package access

import (
	"context"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

// printChange prints what a command has changed, or returns the error of the change.
func printChange(t *cli.Tool, c *cobra.Command, done string, err error) error {
	if err != nil {
		return err
	}
	return t.Confirm(c, done, nil)
}

// confirmsAnyRemoval reports whether the server is a legacy node, which answers ok to a removal
// that matches nothing. Other nodes judge better than a look at their lists, which can lag behind the leader.
func confirmsAnyRemoval(ctx context.Context, cl *client.Admin) bool {
	id, err := cl.Identify(ctx)
	return err == nil && !id.Node.IsValid()
}
