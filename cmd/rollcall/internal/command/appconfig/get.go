package appconfig

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/hint"
	"rollcall/naming"
)

func newConfigGet(t *cli.Tool) *cobra.Command {
	var number int64
	c := configCommand(t, "get DATAID", "Print the content of a configuration", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) (err error) {
		var content string
		switch {
		case t.JQ != "":
			return cli.Usagef("this command prints the content as it is, so --jq has no effect: pipe it into jq")
		case c.Flags().Changed("number"):
			content, err = versionContent(c, cl, k, number)
		default:
			content, err = cl.Config(c.Context(), k)
		}
		if err == nil {
			_, err = io.WriteString(c.OutOrStdout(), content)
		}
		return err
	})
	c.Long = `Print the content of a configuration byte for byte, also with -o json or another output format.
rollcall appconfig list --name DATAID -o json prints its attributes.`
	c.Flags().Int64Var(&number, "number", 0, "print this version instead of the live one")
	return c
}

func versionContent(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, number int64) (string, error) {
	v, err := cl.ReadConfigVersion(c.Context(), k, number)
	switch {
	case client.LacksRoute(err):
		return "", lacksOptions(c, "number")
	case err == nil && v.Content == "":
		return "", fmt.Errorf("version %d of %s marks a removal and has no content: see %s", number, k.Name, hint.Config("history", k))
	}
	return v.Content, err
}
