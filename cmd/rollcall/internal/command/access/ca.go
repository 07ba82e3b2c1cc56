package access

import (
	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

// CA returns the command ca.
func CA(env *cli.Env) *cobra.Command {
	return cli.NewTool(env).Top(cli.Spec{
		Name:  "ca",
		Short: "Print the CA certificate of the cluster, which clients with TLS have to trust",
		Example: `  rollcall ca > ca.pem
  rollcall ca --server n1:8848`,
		Call: func(c *cobra.Command, cl *client.Admin, _ []string) error {
			text, err := cl.Authority(c.Context())
			c.Print(text)
			return err
		},
	})
}
