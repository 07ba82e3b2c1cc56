package command_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/input"
)

func TestCommandTree_CompletesRolesGroupsVersionsAndWords(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("role", "allow", "shop", "r", "shop:*:*")
	sh.OK("service", "set", "orders", "--create", "--group", "of-services")
	sh.Input("a").OK("appconfig", "set", "b", "--group", "of-configurations")
	sh.Input("first").OK("appconfig", "set", "a")
	sh.Input("gray").OK("appconfig", "gray", "set", "a", "--tag", "t")
	sh.Input("second").OK("appconfig", "set", "a")
	offers := func(want string, words ...string) { // a completion gives up soon on a busy machine
		clitest.Eventually(t, func() bool {
			return strings.Contains("\n"+sh.Run(slices.Concat([]string{"__complete"}, words, []string{""})...).Out, "\n"+want)
		}, "%q must offer %q", words, want)
	}
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
		names, _ := placeholders(c)
		if n := slices.Index(names, "ROLE"); n >= 0 {
			offers("shop\n", slices.Concat(path, names[:n])...)
		}
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			typed := append(slices.Clip(path), "--"+f.Name)
			_, completes := c.GetFlagCompletionFunc(f.Name)
			switch {
			case f.Name == "role":
				offers("admin\n", typed...)
			case f.Name == "discard": // a confirmation is taken from the refusal that has shown the change
			case f.Value.Type() == "int64" && strings.Contains(f.Usage, "version"):
				offers("3\n1\n:", slices.Insert(typed, len(path), "a")...)
			case f.Name == "group" || flagKind(f) == input.Word:
				require.True(t, completes, "%q has no completion", typed)
			}
		})
	})
	offers("of-services\n:", "instance", "list", "--group")
	offers("DEFAULT_GROUP\nof-configurations\n:", "appconfig", "get", "--group")
	offers("optional\nrequire\noff\n:", "server", "--tls")
}
