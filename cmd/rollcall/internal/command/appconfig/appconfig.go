package appconfig

import (
	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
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
