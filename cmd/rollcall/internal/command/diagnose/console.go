package diagnose

import (
	"fmt"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
)

func Console(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	t.AsOperator = true
	c := &cobra.Command{
		Use: "console", Short: "Print a link that opens the web console as the operator", Args: cobra.NoArgs,
		Long: `Print a link that opens the web console with all permissions. It works once, within ten
minutes. Run the command on the machine of a node, where it can read the data folder.`,
		Example: "  rollcall console\n  rollcall console --data-dir /var/lib/rollcall",
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			link, err := cl.ConsoleLink(c.Context())
			if err != nil {
				return fmt.Errorf("get a link with the token in the data folder %s: %w", t.DataDir, err)
			}
			cli.Printf(c.OutOrStdout(), "%s\n", link)
			t.Progress(c, "%s", cli.LinkAdvice)
			return nil
		},
	}
	t.Flags(c)
	return c
}
