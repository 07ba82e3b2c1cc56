package appconfig

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/config/contents"
)

// versionFlag adds a flag that names a version of the configuration in the first argument. Its completion offers the
// versions of the main content, the newest first.
func versionFlag(t *cli.Tool, c *cobra.Command, into *int64, name, usage string) {
	alias := strings.TrimSuffix(name, "number") + "version"
	if name == "to" {
		alias = "to-version"
	}
	c.Flags().Int64Var(into, name, 0, usage+" (also --"+alias+")")
	others := c.Flags().GetNormalizeFunc()
	c.Flags().SetNormalizeFunc(func(flags *pflag.FlagSet, typed string) pflag.NormalizedName {
		if typed == alias {
			typed = name
		}
		return others(flags, typed)
	})
	versions := t.Completion(func(ctx context.Context, cl *admin.Client, args []string, _ string) ([]string, error) {
		if len(args) == 0 {
			return nil, nil
		}
		history, err := cl.ConfigHistory(ctx, keyOf(t, args[0]))
		history = slices.DeleteFunc(history, func(s api.ConfigState) bool { return s.Release != "" || s.Bytes == 0 })
		return cli.NamesOf(history, func(s api.ConfigState) string { return strconv.FormatInt(s.Number, 10) }), err
	})
	cli.CompleteFlag(c, name, func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		numbers, directive := versions(c, args, prefix)
		return numbers, directive | cobra.ShellCompDirectiveKeepOrder
	})
}

// completeType makes --type complete the types of configurations.
func completeType(c *cobra.Command) { cli.CompleteFlag(c, "type", cli.Words(contents.Types()...)) }

// configGroups lists the groups that have configurations in the namespace.
func configGroups(t *cli.Tool) cli.ListNames {
	return func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		all, err := cl.FindConfigs(ctx, api.ConfigsQuery{Namespace: t.ListedNamespace()})
		groups := cli.NamesOf(all, func(s api.ConfigState) string { return s.Group })
		slices.Sort(groups)
		return slices.Compact(groups), err
	}
}
