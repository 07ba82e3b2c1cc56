package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Options is a set of common options. Every command of a [Tool] accepts all of them; its help lists only those
// that have an effect.
type Options uint8

// The options. Those that find a server are listed for each command that is not [Spec.Offline].
const (
	Output      Options = 1 << iota // -o and --jq
	Namespace                       // --namespace
	GroupName                       // --group
	Yes                             // --yes
	ServerAndCA                     // --server, --ca and the client certificate
	DataDir                         // --data-dir
	contextName                     // --context

	Scope = Namespace | GroupName
)

// printUsage prints the usage of a command: its own flags, and then the common options that it lists.
func (t *Tool) printUsage(c *cobra.Command) error {
	var listed Options
	for above := c; t.specs[above] != nil; above = above.Parent() {
		listed |= t.specs[above].Options
	}
	online := !t.specs[c].Offline
	if online {
		listed |= ServerAndCA | DataDir | contextName
	}
	common := t.command.PersistentFlags()
	defer common.VisitAll(func(f *pflag.Flag) { f.Hidden = false })
	common.VisitAll(func(f *pflag.Flag) { f.Hidden = true }) // cobra would sort them among the flags of a top-level command
	err := new(cobra.Command).UsageFunc()(c)
	common.VisitAll(func(f *pflag.Flag) { f.Hidden = listed&t.options[f] == 0 })
	if common.HasAvailableFlags() {
		c.Print("\nGlobal Flags:\n", common.FlagUsages())
	}
	if online {
		Printf(c.OutOrStderr(), "\nA flag overrides a variable, and a variable overrides the context.\n")
		Printf(c.OutOrStderr(), "ROLLCALL_TOKEN or the token in ROLLCALL_TOKEN_FILE, if set, is sent instead of credentials.\n")
	}
	return err
}
