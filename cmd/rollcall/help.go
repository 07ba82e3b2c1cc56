package main

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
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

// offline marks a command that calls no server. Its help lists only these of the options that find one.
func offline(c *cobra.Command, flags ...string) *cobra.Command {
	annotate(c, "offline", "true")
	showFlags([]*cobra.Command{c}, flags...)
	return c
}

// annotated reports whether a command, or one above it, has an annotation.
func annotated(c *cobra.Command, key string) bool {
	return c != nil && (c.Annotations[key] != "" || annotated(c.Parent(), key))
}

// listsFlag reports whether the help of a command lists a common option.
func listsFlag(c *cobra.Command, name string) bool {
	finds := slices.Contains([]string{"server", "context", "data-dir", "ca"}, name)
	return annotated(c, "flag:"+name) || finds && !annotated(c, "offline")
}

// arrangeHelp groups the commands by task, and makes each help list only the options that do something.
func arrangeHelp(root *cobra.Command) {
	groupCommands(root)
	addExamples(root)
	usage := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		t := toolOf(c)
		if t == nil {
			return usage(c)
		}
		common := t.command.PersistentFlags()
		common.VisitAll(func(f *pflag.Flag) { f.Hidden = !listsFlag(c, f.Name) })
		defer common.VisitAll(func(f *pflag.Flag) { f.Hidden = false })
		err := usage(c)
		if !annotated(c, "offline") {
			printf(c.OutOrStderr(), "\nA flag overrides a variable, and a variable overrides the context.\nROLLCALL_TOKEN, if set, is sent instead of a login.\n")
		}
		return err
	})
}
