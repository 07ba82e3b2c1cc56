package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/internal/admin"
)

// Spec declares a command. Its own flags are added to the cobra.Command that is made from it.
type Spec struct {
	// Name is add, list or remove wherever one of them fits: each of these gets its usual synonyms as aliases.
	Name    string
	Aliases []string // further names
	// Keywords are other words that users try for the command, such as backup. They get it as a suggestion.
	Keywords []string
	Args     []Arg
	// RequiredFlags follows the arguments in the usage line, such as "--server ADDRESSES".
	RequiredFlags string

	Short, Long, Example string
	Hidden               bool
	// Options are the common options that the help lists, here and in the commands below.
	Options Options
	// Elsewhere follows the error for an unknown or missing subcommand, if users may confuse this command with another.
	Elsewhere string

	// Reads marks a command that changes nothing, so that it can be suggested for a mistaken verb such as show.
	// A name such as list or get implies it.
	Reads bool
	// Lists marks a noun that lists things without a verb. It also accepts "list" and "ls" before its arguments.
	Lists bool
	// Offline marks a command that calls no server: no context is read for it.
	Offline bool
	// OneNode marks a command that concerns the node that it calls, unless an argument names another. It
	// never fails over; Check still sees all servers.
	OneNode bool
	// ReadsNacos marks a command that also calls a Nacos server.
	ReadsNacos bool

	// A command has Commands, or one of Run and Call, or both. The runner resolves the common options, and then
	// takes these steps in order.
	Commands []*cobra.Command
	// Check refuses mistakes in the command line. It calls no server.
	Check func(c *cobra.Command, args []string) error
	// Confirm is the consequence that a user on a terminal must accept. Each %s is one of the arguments.
	Confirm string
	// Run is for a command that needs no client, or makes its own.
	Run func(c *cobra.Command, args []string) error
	// Call gets a client with the user's credentials.
	Call func(c *cobra.Command, cl *admin.Client, args []string) error
}

// Plain returns a command without the common options, such as server.
func Plain(s Spec) *cobra.Command {
	return build(&s, func(c *cobra.Command, args []string) error { return s.Run(c, args) })
}

// Top returns the top-level command of a tool, with the common options.
func (t *Tool) Top(s Spec) *cobra.Command {
	c := t.Command(s)
	t.addFlags(c)
	return c
}

// Command returns a command that stands below [Tool.Top].
func (t *Tool) Command(s Spec) *cobra.Command {
	c := build(&s, func(c *cobra.Command, args []string) error { return t.explain(&s, t.run(c, &s, args)) })
	if s.Confirm != "" {
		s.Options |= Yes
	}
	t.specs[c] = &s
	c.SetUsageFunc(t.printUsage)
	return c
}

// run is the runner of all commands that have the common options.
func (t *Tool) run(c *cobra.Command, s *Spec, args []string) error {
	resolve := t.Check
	if s.Offline {
		resolve = t.CheckOutput
	}
	if err := resolve(); err != nil {
		return err
	}
	if err := t.checkAllNamespaces(); err != nil {
		return err
	}
	if s.beginsWithVerb(c, args) && !s.Args[0].InUse(c.Context(), args[0]) {
		if !s.beginsWithList(args) {
			return s.mistakenVerb(c, args)
		}
		args = args[1:]
	}
	if s.Check != nil {
		if err := s.Check(c, args); err != nil {
			return err
		}
	}
	if s.OneNode && len(args) == 0 {
		t.Servers = []string{t.Server}
	}
	if consequence := s.Confirm; consequence != "" {
		for _, arg := range args {
			consequence = strings.Replace(consequence, "%s", arg, 1)
		}
		if err := t.ConfirmOnTerminal(c, consequence); err != nil {
			return err
		}
	}
	if s.Run != nil {
		return s.Run(c, args)
	}
	cl, err := t.Client()
	if err != nil {
		return err
	}
	return s.Call(c, cl, args)
}

// build returns the cobra command of a Spec. Each mistake in its name, arguments and flags is a [UsageError];
// cobra alone would answer some with the help text and success.
func build(s *Spec, run func(*cobra.Command, []string) error) *cobra.Command {
	c := &cobra.Command{
		Use: s.usageLine(), Aliases: slices.Concat(synonyms(s.Name), s.Aliases), SuggestFor: s.Keywords,
		Short: s.Short, Long: s.Long, Example: s.Example, Hidden: s.Hidden,
	}
	if s.Reads || isReadingVerb(s.Name) {
		c.Annotations = map[string]string{readsAnnotation: "true"}
	}
	c.AddCommand(s.Commands...)
	if s.Run == nil && s.Call == nil {
		group(c, s.Elsewhere)
		return c
	}
	meansSubcommand := func(typed []string) bool {
		return c.HasSubCommands() && len(typed) > len(s.Args) && !c.Flags().Changed("wait")
	}
	var args []string // as read, and without the value of --wait
	c.Args = func(c *cobra.Command, typed []string) (err error) {
		args, err = s.readArgs(c, typed)
		if err != nil && s.beginsWithVerb(c, typed) && s.checkCount(typed[1:]) == nil {
			if !s.beginsWithList(typed) {
				return s.mistakenVerb(c, typed)
			}
			typed = typed[1:]
			args, err = s.readArgs(c, typed)
		}
		if err != nil && meansSubcommand(typed) {
			return unknownCommand(c, typed[0])
		}
		return WithUsage(c, cmp.Or(err, errors.Join(c.ValidateRequiredFlags(), c.ValidateFlagGroups())))
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		err := run(c, args)
		if hint := TruthValueHint(c); hint != "" && ExitCode(err) == 1 && !s.takesBoolean() {
			return fmt.Errorf("%w\n%s", err, hint)
		}
		return err
	}
	c.ValidArgsFunction = s.complete
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if typed := c.Flags().Args(); meansSubcommand(typed) { // the flag belongs to the intended command
			return Usage(unknownCommand(c, typed[0]))
		}
		return flagError(c, err)
	})
	return c
}

// group makes a command with subcommands refuse a command line that names none of them. See [Spec.Elsewhere].
func group(c *cobra.Command, elsewhere string) {
	c.Annotations = map[string]string{groupAnnotation: "true"}
	refuse := func(err error) error {
		if elsewhere == "" {
			return err
		}
		return WithNextStep(err, elsewhere)
	}
	unknown := func(name string) error { return refuse(unknownCommand(c, name)) }
	c.Args = func(_ *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknown(args[0])
		}
		return nil
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		c.PrintErrf("%s\n\n%s\n", cmp.Or(c.Long, c.Short), c.UsageString())
		return refuse(Usagef("%s needs a command: %s", c.CommandPath(), strings.Join(commandNames(c), ", ")))
	}
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if c.HasSubCommands() && c.Flags().NArg() > 0 { // the flag may be one of the command that was meant
			return unknown(c.Flags().Arg(0))
		}
		return flagError(c, err)
	})
}
