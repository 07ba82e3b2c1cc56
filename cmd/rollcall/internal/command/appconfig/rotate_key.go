package appconfig

import (
	"errors"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

func newConfigRotateKey(t *cli.Tool) *cobra.Command {
	return t.Act("rotate-key", "Replace the key that encrypts configurations", `Make a new data key, encrypt the configurations of all namespaces and their versions with it, and
drop the former key. Reads and publications go on meanwhile, and clients notice nothing. If the command
or its node is interrupted, the nodes complete the work. Earlier backups keep the former key.`,
		cobra.NoArgs, func(c *cobra.Command, cl *client.Admin, _ []string) (string, error) {
			if c.Flags().Changed("namespace") || c.Flags().Changed("group") {
				return "", cli.Usagef("one key encrypts the configurations of all namespaces and groups: leave out --namespace and --group")
			}
			err := cl.ReplaceConfigKey(c.Context())
			if cli.ChangeCutOff(err) {
				return "", errors.New("the connection to the node ended without an answer, so the outcome is unknown. " +
					"If the replacement has begun, the nodes complete it; to be sure of a new key, repeat the command")
			}
			return "replaced", err
		})
}
