package cluster

import (
	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/endpoint"
)

// Healthcheck returns the command healthcheck.
func Healthcheck(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:  "healthcheck",
		Short: "Exit with status 0 if the server is ready, for containers",
		Reads: true,
		Example: `  rollcall healthcheck
  rollcall healthcheck --server n1:8848`,
		OneNode: true,
		Run: func(c *cobra.Command, _ []string) error {
			cl, err := t.Anonymous()
			if err != nil {
				return err
			}
			return cl.DoForm(c.Context(), endpoint.Readyz, nil)
		},
	})
}
