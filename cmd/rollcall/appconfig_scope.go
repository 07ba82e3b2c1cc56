package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
)

// readConfigScope runs before each appconfig command. It warns of an empty --namespace or --group, as from an
// unset variable, and makes [tool.client] check the namespace of a write.
func (t *tool) readConfigScope(c *cobra.Command, args []string) {
	writes := []string{"set", "remove", "rollback", "restore", "promote", "stop", "apply", "import"}
	t.writesConfigs = slices.Contains(writes, c.Name()) || c.Name() == "syntax" && len(args) > 0
	if prune := c.Flag("prune"); prune != nil && prune.Value.String() == "true" && c.Name() == "apply" {
		return // it refuses the empty values
	}
	if t.namespace == "" {
		t.namespace = naming.DefaultNamespace
		printf(c.ErrOrStderr(), "warning: --namespace is empty, so the namespace %s is used\n", t.namespace)
	}
	if t.group == "" {
		t.group, c.Flag("group").Changed = naming.DefaultGroup, false
		printf(c.ErrOrStderr(), "warning: --group is empty, and is ignored\n")
	}
}

// checkNamespaceID refuses an id that would start a new namespace although it is the display name of another
// one, or differs from another id only in letter case. It only warns if the id may be in use already. It knows
// only the namespaces that the caller may list, and passes if the server lists none.
func (t *tool) checkNamespaceID(ctx context.Context, cl *client.Admin, id string) error {
	if id == "" || id == naming.DefaultNamespace {
		return nil
	}
	list, _ := cl.Namespaces(ctx) // the write reports a server that fails
	var used bool
	var doubts []string
	for _, n := range list.Items {
		switch {
		case n.ID == id && n.Created:
			return nil
		case n.ID == id:
			used = true
		case strings.EqualFold(n.ID, id):
			doubts = append(doubts, fmt.Sprintf("%s differs from the namespace %s only in letter case: use -n %[2]s", id, n.ID))
		case strings.EqualFold(n.Name, id):
			doubts = append(doubts, fmt.Sprintf("%s is the display name of the namespace %s, not its id: use -n %[2]s", id, n.ID))
		}
	}
	if len(doubts) == 0 {
		return nil
	}
	text := fmt.Sprintf("%s. If you mean a separate namespace, run rollcall namespace create %s", strings.Join(doubts, "; "), id)
	// The list lacks the namespaces in which the caller may only write.
	if !used {
		if _, err := cl.FindConfigs(ctx, api.ConfigsQuery{Namespace: id}); err == nil {
			return errors.New("nothing was changed, because " + text)
		}
	}
	printf(t.command.ErrOrStderr(), "warning: %s\n", text)
	return nil
}

// scopeText names a namespace or [api.AllNamespaces], and a group unless that is empty.
func scopeText(namespace, group string) string {
	text := "namespace " + cmp.Or(namespace, naming.DefaultNamespace)
	if namespace == api.AllNamespaces {
		text = "any namespace"
	}
	if group != "" {
		text = "group " + group + " of " + text
	}
	return text
}

// configText names a configuration with its group and its namespace.
func configText(k naming.ServiceKey) string { return k.Name + " in " + scopeText(k.Namespace, k.Group) }

// givenScope returns --namespace and --group as far as the command line has them, for the end of a suggested command.
func (t *tool) givenScope() (flags string) {
	if t.given("namespace") {
		flags = " -n " + t.namespace
	}
	if t.given("group") {
		flags += " --group " + t.group
	}
	return flags
}
