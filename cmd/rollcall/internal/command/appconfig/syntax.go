package appconfig

import (
	"slices"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

func newSyntax(t *cli.Tool) *cobra.Command {
	modes := []string{api.SyntaxOff, api.SyntaxWarn, api.SyntaxRefuse}
	mode := cli.Arg{Name: "MODE", Complete: cli.Words(modes...)}
	return t.Command(cli.Spec{
		Name:  "syntax",
		Args:  []cli.Arg{mode.Optional()},
		Short: "Show or set what happens when a Nacos client publishes a syntax error",
		Long: `Show or set what happens when a Nacos client publishes a configuration with a syntax error. Each namespace
has its own mode, and only administrators can set it. The commands and the console refuse such content in every mode.

  off     publish it without a check
  warn    publish it, and mark the version as broken (the default)
  refuse  do not publish it`,
		Example: "  rollcall appconfig syntax\n  rollcall appconfig syntax refuse -n prod",
		Options: cli.Output,
		Check: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) == 1 && !slices.Contains(modes, args[0]):
				return cli.Usagef("mode is %q: it must be off, warn or refuse. To check a file, use rollcall appconfig check", args[0])
			case t.Given("group"):
				return cli.Usagef("the mode belongs to a whole namespace: leave out --group")
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			setting, err := syntaxSetting(c, cl, t.Namespace, args)
			if err != nil {
				return err
			}
			table := cli.Table[api.SyntaxSetting]{
				{Header: "NAMESPACE", Cell: func(s api.SyntaxSetting) any { return s.Namespace }},
				{Header: "MODE", Cell: func(s api.SyntaxSetting) any { return s.Mode }},
			}
			return table.Print(t, c, setting, []api.SyntaxSetting{setting}, func(s api.SyntaxSetting) string { return s.Mode })
		},
	})
}

// syntaxSetting reads the mode of a namespace, or sets it to the argument.
func syntaxSetting(c *cobra.Command, cl *admin.Client, namespace string, args []string) (api.SyntaxSetting, error) {
	if len(args) == 0 {
		return cl.Call(c.Context(), endpoint.GetSyntaxMode, api.SyntaxQuery{Namespace: namespace}, nil)
	}
	if err := checkNamespaceID(c, cl, namespace); err != nil {
		return api.SyntaxSetting{}, err
	}
	return cl.Call(c.Context(), endpoint.SetSyntaxMode, api.SyntaxQuery{Namespace: namespace},
		api.SyntaxChange{Mode: args[0]})
}
