package appconfig

import (
	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

func newRemove(t *cli.Tool) *cobra.Command {
	w := &writeOptions{tool: t}
	c := t.Command(cli.Spec{
		Name:  "remove",
		Args:  []cli.Arg{dataIDArg(t)},
		Short: "Remove a configuration with its gray releases; its history stays",
		Long: `Remove a configuration with its gray releases; its history stays.

With --if-number, the command refuses to end another user's gray release until you confirm it with --discard.`,
		Example: `  rollcall appconfig remove shop.yaml
  rollcall appconfig remove shop.yaml --group SHOP`,
		Options: cli.Output,
		Call: checkingNamespace(t, func(c *cobra.Command, cl *admin.Client, args []string) error {
			k := keyOf(t, args[0])
			result, err := cl.Call(c.Context(), endpoint.DeleteConfig,
				api.ConfigRemoval{ConfigName: api.ConfigNameOf(k), ConfigWrite: w.options(c)}, nil)
			mentionConflict(c, result, err)
			if err != nil {
				return err
			}
			return w.report(c, cl, "removed", k, result)
		}),
	})
	w.flags(c)
	w.discardFlag(c)
	return c
}
