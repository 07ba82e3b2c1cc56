package appconfig

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/hint"
	"rollcall/naming"
)

func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use:   "appconfig",
		Short: "Read and write the configurations of applications",
		Long: `Read and write the configurations that applications keep in the server. (rollcall config shows the
settings of the server itself.)

  rollcall appconfig set shop.yaml ./shop.yaml
  rollcall appconfig get shop.yaml
  rollcall appconfig history shop.yaml
  rollcall appconfig rollback shop.yaml`,
		PersistentPreRun: func(c *cobra.Command, args []string) { readConfigScope(t, c, args) },
	}
	t.Flags(c)
	c.AddCommand(
		newConfigList(t), newConfigGet(t), newConfigSet(t), newConfigRemove(t), newConfigHistory(t), newConfigRollback(t),
		newConfigRestore(t), newConfigSearch(t), newConfigGray(t), newConfigListeners(t),
		newConfigImport(t),
		newConfigSyntax(t),
		newConfigCheck(t),
		newConfigRotateKey(t),
		newConfigExport(t), newConfigApply(t), newConfigDiff(t),
	)
	t.ScopeFlags(c)
	for _, sub := range c.Commands() {
		if sub.Name() != "get" {
			t.ReadFlags(sub)
		}
		if sub.Name() == "list" || sub.Name() == "history" {
			t.Watchable(sub)
		}
	}
	return c
}

// configCommand returns a subcommand for the configuration that its first argument names.
func configCommand(t *cli.Tool, use, short string, args cobra.PositionalArgs, run func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, args []string) error) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: args, RunE: func(c *cobra.Command, args []string) error {
		cl, err := t.Client()
		if err != nil {
			return err
		}
		return run(c, cl, naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: args[0]}, args[1:])
	}}
}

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

// lacksOptions returns an error if one of some flags is given, for a server that has none of them.
func lacksOptions(c *cobra.Command, flags ...string) error {
	given := slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return !c.Flags().Changed(flag) })
	if len(given) == 0 {
		return nil
	}
	return fmt.Errorf("this server is Nacos or an earlier release, which lack --%s: upgrade the node, or leave that out", strings.Join(given, " and --"))
}

func changedAt(s api.ConfigState) string {
	return time.UnixMilli(s.ModifiedMs).Format(time.DateTime)
}

func changedBy(s api.ConfigState) string { return strings.TrimSpace(s.User + " " + s.From) }

// numberCell shows a number, or a dash for 0.
func numberCell[N int | int64](n N) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}
