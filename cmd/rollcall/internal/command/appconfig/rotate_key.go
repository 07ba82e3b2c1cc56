package appconfig

import (
	"errors"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

func newRotateKey(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "rotate-key",
		Short: "Replace the key that encrypts configurations",
		Long: `Make a new data key, encrypt all configurations, their versions and the credentials of health checks
with it, and drop the previous key.

Reads and publications go on meanwhile, and clients notice nothing. If the command
or its node is interrupted, the nodes complete the work. Older backups keep the previous key.`,
		Example: `  rollcall appconfig rotate-key
  rollcall appconfig rotate-key --server node1:8848`,
		Options: cli.Output,
		Check: func(*cobra.Command, []string) error {
			if t.Given("namespace") || t.Given("group") {
				return cli.Usagef("one key encrypts the configurations of all namespaces and groups: leave out --namespace and --group")
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			err := cl.Do(c.Context(), endpoint.ReplaceConfigKey, nil, nil)
			if cli.ChangeCutOff(err) {
				return errors.New("the connection to the node ended without an answer, so the outcome is unknown. " +
					"If the replacement has begun, the nodes complete it; to be sure of a new key, repeat the command")
			}
			if err != nil {
				return err
			}
			return t.Confirm(c, "replaced", nil)
		},
	})
}
