package appconfig

import (
	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

func newConfigRemove(t *cli.Tool) *cobra.Command {
	w := &configWriter{tool: t}
	const short = "Remove a configuration with its gray releases; its history stays"
	c := configCommand(t, "remove DATAID", short, cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) error {
		result, err := cl.DeleteConfig(c.Context(), k, w.options(c))
		if client.LacksRoute(err) {
			if err = lacksOptions(c, "note", "if-number", "dry-run"); err == nil {
				result.Changed, err = true, cl.RemoveExistingConfig(c.Context(), k)
			}
		}
		if err != nil {
			return err
		}
		return w.report(c, "removed", k, result)
	})
	w.flags(c)
	return c
}
