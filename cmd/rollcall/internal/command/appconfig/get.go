package appconfig

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

func newGet(t *cli.Tool) *cobra.Command {
	var number int64
	c := t.Command(cli.Spec{
		Name:  "get",
		Args:  []cli.Arg{dataIDArg(t)},
		Short: "Print the content of a configuration",
		Long: `Print the content of a configuration byte for byte, also with -o json or another output format.
rollcall appconfig list --name DATAID -o json prints its attributes.`,
		Example: `  rollcall appconfig get shop.yaml
  rollcall appconfig get shop.yaml --number 12 -n test > shop.yaml`,
		Check: func(*cobra.Command, []string) error {
			if t.JQ != "" {
				return cli.Usagef("this command prints the content as it is, so --jq has no effect: pipe it into jq")
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) (err error) {
			var content string
			if c.Flags().Changed("number") {
				content, err = versionContent(c, cl, keyOf(t, args[0]), number)
			} else {
				content, err = liveContent(c, cl, keyOf(t, args[0]))
			}
			if err == nil {
				_, err = io.WriteString(c.OutOrStdout(), content)
			}
			return err
		},
	})
	versionFlag(t, c, &number, "number", "print this version instead of the live one")
	return c
}

func liveContent(c *cobra.Command, cl *admin.Client, k naming.ServiceKey) (string, error) {
	if err := cl.CheckRollcall(c.Context()); err != nil {
		return "", err
	}
	return cl.Config(c.Context(), k)
}

func versionContent(c *cobra.Command, cl *admin.Client, k naming.ServiceKey, number int64) (string, error) {
	v, err := cl.ReadConfigVersion(c.Context(), k, number)
	if err == nil && v.Content == "" {
		return "", fmt.Errorf("version %d of %s marks a removal and has no content: see %s", number, k.Name, hint.Config("history", k))
	}
	return v.Content, err
}
