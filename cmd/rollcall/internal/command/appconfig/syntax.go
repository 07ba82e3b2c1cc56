package appconfig

import (
	"io"
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

func newConfigSyntax(t *cli.Tool) *cobra.Command {
	modes := []string{api.SyntaxOff, api.SyntaxWarn, api.SyntaxRefuse}
	return &cobra.Command{
		Use: "syntax [MODE]", Short: "Show or set what happens to a configuration with a syntax error", Args: cobra.MaximumNArgs(1),
		Long: `Show or set what happens when appconfig set or a client of Nacos publishes a configuration with a
syntax error. Each namespace has its own mode, and only administrators can set it.

  off     publish it without a check
  warn    publish it, and mark the version as broken (the default)
  refuse  do not publish it`,
		Example:           "  rollcall appconfig syntax\n  rollcall appconfig syntax refuse -n prod",
		ValidArgsFunction: cobra.FixedCompletions(modes, cobra.ShellCompDirectiveNoFileComp),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case len(args) == 1 && !slices.Contains(modes, args[0]):
				return cli.Usagef("mode is %q: it must be off, warn or refuse. To check a file, use rollcall appconfig check", args[0])
			case c.Flags().Changed("group"):
				return cli.Usagef("the mode belongs to a whole namespace: leave out --group")
			}
			cl, err := t.Client()
			if err != nil {
				return err
			}
			var setting api.SyntaxSetting
			if len(args) == 0 {
				setting, err = cl.SyntaxMode(c.Context(), t.Namespace)
			} else {
				setting, err = cl.SetSyntaxMode(c.Context(), t.Namespace, args[0])
			}
			if err != nil {
				return err
			}
			return t.PrintList(c, setting, []string{setting.Mode}, func(w io.Writer) {
				cli.Printf(w, "NAMESPACE\tMODE\n")
				cli.Printf(w, "%s\t%s\n", setting.Namespace, setting.Mode)
			})
		},
	}
}
