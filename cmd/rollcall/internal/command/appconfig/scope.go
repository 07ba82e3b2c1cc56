package appconfig

import (
	"slices"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

// readConfigScope runs before each appconfig command. It warns of an empty --namespace or --group, as from an
// unset variable, and makes [tool.client] check the namespace of a write.
func readConfigScope(t *cli.Tool, c *cobra.Command, args []string) {
	writes := []string{"set", "remove", "rollback", "restore", "promote", "stop", "apply", "import"}
	t.WritesConfigs = slices.Contains(writes, c.Name()) || c.Name() == "syntax" && len(args) > 0
	if prune := c.Flag("prune"); prune != nil && prune.Value.String() == "true" && c.Name() == "apply" {
		return // it refuses the empty values
	}
	if t.Namespace == "" {
		t.Namespace = naming.DefaultNamespace
		cli.Printf(c.ErrOrStderr(), "warning: --namespace is empty, so the namespace %s is used\n", t.Namespace)
	}
	if t.Group == "" {
		t.Group, c.Flag("group").Changed = naming.DefaultGroup, false
		cli.Printf(c.ErrOrStderr(), "warning: --group is empty, and is ignored\n")
	}
}

// namedGroup returns the value of --group, and "" for all groups if the flag is not given.
func namedGroup(t *cli.Tool, c *cobra.Command) string {
	if c.Flags().Changed("group") {
		return t.Group
	}
	return ""
}
