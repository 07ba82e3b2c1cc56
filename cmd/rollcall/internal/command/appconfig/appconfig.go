package appconfig

import (
	"context"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
)

// Command returns the command appconfig.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	t.Groups = configGroups(t)
	c := t.Top(cli.Spec{
		Name:     "appconfig",
		Short:    "Read and write the configurations of applications",
		Keywords: []string{"configs", "configuration", "configurations"},
		Long: `Read and write the configurations that applications keep in the server. (rollcall settings shows the
settings of the server itself.)

  rollcall appconfig set shop.yaml ./shop.yaml
  rollcall appconfig get shop.yaml
  rollcall appconfig history shop.yaml
  rollcall appconfig rollback shop.yaml`,
		Options: cli.Scope,
		Commands: []*cobra.Command{
			newList(t), newGet(t), t.CreateNamespaceFlag(newSet(t)), newEdit(t), newRemove(t), newSearch(t),
			newHistory(t), newRollback(t), newGray(t), newListeners(t),
			newExport(t), t.CreateNamespaceFlag(newApply(t)), newUndo(t), newDiff(t), newImport(t),
			newSyntax(t), newCheck(t), newRotateKey(t),
		},
	})
	c.PersistentPreRun = func(c *cobra.Command, _ []string) { replaceEmptyScope(t, c) }
	return c
}

// dataIDArg returns the argument DATAID.
func dataIDArg(t *cli.Tool) cli.Arg {
	complete := func(ctx context.Context, cl *admin.Client, _ []string, prefix string) ([]string, error) {
		found, err := cl.FindConfigs(ctx, api.ConfigsQuery{Namespace: t.Namespace, Group: t.Group, DataID: prefix + "*"})
		return cli.NamesOf(found, dataIDOf), err
	}
	read := func(ctx context.Context, cl *admin.Client, name string) error {
		_, err := cl.ConfigHistory(ctx, keyOf(t, name)) // also of a removed configuration
		return err
	}
	return cli.Arg{Name: "DATAID", Complete: t.Completion(complete), InUse: t.InUse(read)}
}

func dataIDOf(s api.ConfigState) string { return s.DataID }
