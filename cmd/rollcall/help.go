package main

import (
	"github.com/spf13/cobra"
)

// readFlags lists -o and --jq in the help of commands that print a result, and of those below them.
func (*tool) readFlags(commands ...*cobra.Command) { showFlags(commands, "output", "jq") }

// scopeFlags lists --namespace and --group in the help of commands, and of those below them.
func (*tool) scopeFlags(commands ...*cobra.Command) { showFlags(commands, "namespace", "group") }

// namespaceFlag lists --namespace without --group.
func (*tool) namespaceFlag(commands ...*cobra.Command) { showFlags(commands, "namespace") }

// yesFlag lists --yes in the help of commands that ask for confirmation.
func (*tool) yesFlag(commands ...*cobra.Command) { showFlags(commands, "yes") }

func showFlags(commands []*cobra.Command, names ...string) {
	for _, c := range commands {
		for _, name := range names {
			annotate(c, "flag:"+name, "shown")
		}
	}
}

func annotate(c *cobra.Command, key, value string) {
	if c.Annotations == nil {
		c.Annotations = make(map[string]string)
	}
	c.Annotations[key] = value
}
