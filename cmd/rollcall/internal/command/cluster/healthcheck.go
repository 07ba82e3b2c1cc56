package cluster

import (
	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
)

func Healthcheck(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use:   "healthcheck",
		Short: "Exit with status 0 if the server is ready, for containers",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := t.PinFirst(); err != nil {
				return err
			}
			cl, err := t.Anonymous()
			if err != nil {
				return err
			}
			return cl.Ready(c.Context())
		},
	}
	t.Flags(c)
	return c
}
