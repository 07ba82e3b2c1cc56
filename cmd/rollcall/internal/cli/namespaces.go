package cli

import (
	"cmp"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/naming"
)

// AllNamespacesFlag adds -A to a list. The command asks for [Tool.ListedNamespace], and shows the namespace of each item.
func (t *Tool) AllNamespacesFlag(c *cobra.Command) {
	c.Flags().BoolVarP(&t.AllNamespaces, "all-namespaces", "A", false, "list what you may read in all namespaces")
}

// CreateNamespaceFlag adds --create-namespace to a command that can make the first write to a namespace, and returns
// the command. The flag applies to all clients of the tool.
func (t *Tool) CreateNamespaceFlag(c *cobra.Command) *cobra.Command {
	c.Flags().BoolVar(&t.CreateNamespace, "create-namespace", false, "create the namespace if it does not exist")
	return c
}

// ListedNamespace returns the namespace of the options, or with -A [api.AllNamespaces].
func (t *Tool) ListedNamespace() string {
	if t.AllNamespaces {
		return api.AllNamespaces
	}
	return cmp.Or(t.Namespace, naming.DefaultNamespace)
}

// RefuseAllNamespaces returns an error for -A together with an argument that names one thing in one namespace.
func (t *Tool) RefuseAllNamespaces(name string) error {
	if !t.AllNamespaces {
		return nil
	}
	return Usagef("--all-namespaces does not work with %s, which is looked up in one namespace: leave one out, or use --namespace", name)
}

// checkAllNamespaces refuses the output that contradicts -A. As in kubectl, -A overrides any selected namespace.
func (t *Tool) checkAllNamespaces() error {
	if t.AllNamespaces && t.Output == "name" {
		return Usagef("-o name prints no namespaces, so the next command would look in the wrong one: " +
			"list one with --namespace instead, or use -o json or --jq")
	}
	return nil
}
