package diagnose

import (
	"fmt"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
)

// Console returns the command console.
func Console(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	t.AsOperator = true
	return t.Top(cli.Spec{
		Name:     "console",
		Short:    "Print a link that opens the web console with all permissions",
		Keywords: []string{"dashboard", "ui"},
		Long: `Print a link that opens the web console with all permissions. It works once, within ten
minutes. Run the command on the machine of a node, where it can read the data directory.`,
		Example: "  rollcall console\n  rollcall console --data-dir /var/lib/rollcall",
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			link, err := cl.ConsoleLink(c.Context())
			if err != nil {
				return fmt.Errorf("create a login link with the operator token of the data directory %s: %w", t.DataDir, err)
			}
			cli.Printf(c.OutOrStdout(), "%s\n", link)
			t.Progress(c, "%s", cli.LinkAdvice)
			return nil
		},
	})
}
