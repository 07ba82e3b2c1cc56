package access

import (
	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
)

func CA(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use:   "ca",
		Short: "Print the authority of the cluster, which clients with TLS have to trust",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			text, err := cl.Authority(c.Context())
			c.Print(text)
			return err
		},
	}
	t.Flags(c)
	return c
}
