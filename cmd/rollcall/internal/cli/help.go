package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// ReadFlags lists -o and --jq in the help of commands that print a result, and of those below them.
func (*Tool) ReadFlags(commands ...*cobra.Command) { showFlags(commands, "output", "jq") }

// ScopeFlags lists --namespace and --group in the help of commands, and of those below them.
func (*Tool) ScopeFlags(commands ...*cobra.Command) { showFlags(commands, "namespace", "group") }

// NamespaceFlag lists --namespace without --group.
func (*Tool) NamespaceFlag(commands ...*cobra.Command) { showFlags(commands, "namespace") }

// YesFlag lists --yes in the help of commands that ask for confirmation.
func (*Tool) YesFlag(commands ...*cobra.Command) { showFlags(commands, "yes") }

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

// Offline marks a command that calls no server. Its help lists only these of the options that find one.
func Offline(c *cobra.Command, flags ...string) *cobra.Command {
	annotate(c, "offline", "true")
	showFlags([]*cobra.Command{c}, flags...)
	return c
}

// Annotated reports whether a command, or one above it, has an annotation.
func Annotated(c *cobra.Command, key string) bool {
	return c != nil && (c.Annotations[key] != "" || Annotated(c.Parent(), key))
}

// listsFlag reports whether the help of a command lists a common option.
func listsFlag(c *cobra.Command, name string) bool {
	finds := slices.Contains([]string{"server", "context", "data-dir", "ca"}, name)
	return Annotated(c, "flag:"+name) || finds && !Annotated(c, "offline")
}

// ArrangeHelp groups the commands by task, and makes each help list only the options that do something.
func ArrangeHelp(root *cobra.Command) {
	groupCommands(root)
	addExamples(root)
	usage := root.UsageFunc()
	root.SetUsageFunc(func(c *cobra.Command) error {
		t := ToolOf(c)
		if t == nil {
			return usage(c)
		}
		common := t.command.PersistentFlags()
		common.VisitAll(func(f *pflag.Flag) { f.Hidden = !listsFlag(c, f.Name) })
		defer common.VisitAll(func(f *pflag.Flag) { f.Hidden = false })
		err := usage(c)
		if !Annotated(c, "offline") {
			Printf(c.OutOrStderr(), "\nA flag overrides a variable, and a variable overrides the context.\nROLLCALL_TOKEN, if set, is sent instead of a login.\n")
		}
		return err
	})
}
