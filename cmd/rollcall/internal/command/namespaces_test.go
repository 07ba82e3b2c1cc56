package command_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/naming"
)

func TestCommandTree_ListsCoverAllNamespacesThatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	sh.AddNamespaces("blue", "green", "hidden")
	for _, namespace := range []string{"blue", "green", "hidden"} {
		in := sh.With("ROLLCALL_NAMESPACE", namespace)
		in.OK("instance", "register", "orders", "127.0.0.1:1", "--ephemeral=false")
		in.OK("instance", "set", "orders", "127.0.0.1:1", "--weight", "2") // for the audit
		in.Input("text").OK("appconfig", "set", "a")
		in.Input("gray text").OK("appconfig", "gray", "set", "a", "--tag", "t")
		in.OK("namespace", "set", namespace, "--approvers", "admin")
		in.OK("appconfig", "remove", "a", "--propose", "--note", "why")
	}
	clitest.Eventually(t, func() bool {
		all, err := n.Admin.Checks(t.Context(), naming.ServiceKey{})
		return err == nil && len(all.Checks) == 3
	})
	sh.OK("role", "allow", "two", "r", "blue:*:*")
	sh.OK("role", "allow", "two", "r", "green:*:*")
	admin := sh.With("ROLLCALL_NAMESPACE", "blue")
	sh = admin.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", "app", "--role", "two")))

	sh.Expect("node list", 1, "you may not see the nodes")

	var lines []string
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
		_, required := placeholders(c)
		if (isList(c) && required == 0 || c.Name() == "events") && strings.Contains(c.UsageString(), "-n, --namespace") && path[0] != "context" {
			lines = append(lines, strings.Join(path, " "))
		}
	})
	require.Subset(t, lines, []string{"service list", "instance list", "checks", "appconfig list", "appconfig gray list", "proposal list", "events", "audit"})
	for _, line := range append(lines, "appconfig search text", "instance list orders") {
		sh.Expect(line+" -A -o name", 2, "prints no namespaces")
		switch line {
		case "appconfig listeners": // it has no rows here
			admin.Expect(line+" -A --address 127.0.0.1", 0, "NAMESPACE")
			sh.Expect(line+" -A --address 127.0.0.1", 1, "no role of this user allows") // a reader may not identify clients
			continue
		case "audit": // only operators may read it
			require.Regexp(t, `(?s)NAMESPACE.*  green  `, admin.OK("audit", "-A"))
			continue
		}
		table, names := sh.Expect(line+" -A", 0, "NAMESPACE"), sh.OK(append(strings.Fields(line), "-A", "--jq", "..|.namespace?|strings")...)
		require.Regexp(t, `(?m)(^|  )green  `, table, line)
		require.NotContains(t, strings.ReplaceAll(table, api.Hidden, ""), "hidden", line)
		require.Equal(t, []string{"blue", "green"}, slices.Compact(slices.Sorted(strings.FieldsSeq(names))), line)
	}
	for _, line := range []string{"checks a", "events a", "events --data-id a", "audit a", "audit --data-id a", "appconfig gray list a", "appconfig listeners a"} {
		sh.Expect(line+" -A", 2, "looked up in one namespace")
	}
	sh.Expect("service list -A -n blue", 0, "green") // both exit codes are released
	sh.Expect("appconfig list -A -n blue", 2, "exclude each other")
	for _, filter := range []string{"order", "--group other", "--selector a=b", "--state drained", "--clusters other"} {
		sh.Expect("instance list -A "+filter, 0, "note: no instance")
	}
}

func TestNamespaceVariable_LimitsADrainAlsoToTheDefaultNamespace(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.AddNamespaces("shop")
	sh.OK("instance", "register", "orders", "127.0.0.1:1", "--ephemeral=false")
	sh.OK("instance", "register", "billing", "127.0.0.1:1", "--ephemeral=false", "-n", "shop")
	out := sh.With("ROLLCALL_NAMESPACE", "public").OK("instance", "drain", "127.0.0.1:1", "--dry-run")
	require.Equal(t, "would drain orders 127.0.0.1:1\n", out)
}
