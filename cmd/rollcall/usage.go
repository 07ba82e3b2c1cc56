package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// usageError is a mistake in the command line. The program exits with 2.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// usagef returns a [usageError].
func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// exitCode returns the status with which the program ends after a command.
func exitCode(err error) int {
	if _, ok := errors.AsType[usageError](err); ok {
		return 2
	}
	if errors.Is(err, errDifferent) {
		return 3
	}
	if err != nil {
		return 1
	}
	return 0
}

// checkUsage makes every mistake in the name, the arguments and the flags of a command and of those below
// it a [usageError]. Cobra would answer some with the help text and success.
func checkUsage(c *cobra.Command) {
	for _, sub := range c.Commands() {
		checkUsage(sub)
	}
	group, check, flagError := !c.Runnable(), c.Args, c.FlagErrorFunc()
	if group {
		c.RunE = func(c *cobra.Command, _ []string) error {
			c.PrintErrf("%s\n\n%s\n", cmp.Or(c.Long, c.Short), c.UsageString())
			return usagef("%s needs a command: %s", c.CommandPath(), strings.Join(commandNames(c), ", "))
		}
	}
	if check == nil {
		check = cobra.NoArgs
	}
	c.Args = func(c *cobra.Command, args []string) error {
		if group && len(args) > 0 {
			return unknownCommand(c, args[0])
		}
		if n := slices.Index(args, ""); n >= 0 { // a variable of the shell that is not set
			return withUsage(c, fmt.Errorf("argument %d is empty", n+1))
		}
		if err := check(c, args); err != nil {
			return wrongArguments(c, args, err)
		}
		return withUsage(c, errors.Join(c.ValidateRequiredFlags(), c.ValidateFlagGroups()))
	}
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if group && c.Flags().NArg() > 0 { // the flag may be one of the command that was meant
			return unknownCommand(c, c.Flags().Arg(0))
		}
		if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && len(unknown.GetSpecifiedName()) > 1 {
			var names []string
			c.Flags().VisitAll(func(f *pflag.Flag) {
				if !f.Hidden {
					names = append(names, "--"+f.Name)
				}
			})
			return withUsage(c, fmt.Errorf("%w%s", err, didYouMean("--"+unknown.GetSpecifiedName(), names)))
		}
		return withUsage(c, flagError(c, err))
	})
}

// checkHelpTopic refuses the help for a command that does not exist.
func checkHelpTopic(c *cobra.Command, args []string) error {
	found, rest, err := c.Root().Find(args)
	if err == nil && len(rest) > 0 && found.HasSubCommands() {
		return unknownCommand(found, rest[0])
	}
	return err
}

func withUsage(c *cobra.Command, err error) error {
	if err == nil {
		return nil
	}
	return usagef("%w\nusage: %s", err, c.UseLine())
}

// wrongArguments replaces the errors of cobra, which count arguments or take them for commands.
func wrongArguments(c *cobra.Command, args []string, err error) error {
	if exitCode(err) == 2 {
		return err
	}
	if text := err.Error(); !strings.Contains(text, "arg(s)") && !strings.HasPrefix(text, "unknown command") {
		return withUsage(c, err)
	}
	names := strings.Fields(c.Use)[1:]
	if n := slices.IndexFunc(names, func(name string) bool { return name[0] == '-' }); n >= 0 {
		names = names[:n]
	}
	required := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name[0] == '[' })
	if len(args) < len(required) {
		err = fmt.Errorf("%s is missing", required[len(args)])
	} else if len(args) < len(names) {
		err = fmt.Errorf("%s is missing", names[len(args)])
	} else if len(args) > len(names) {
		extra := args[len(names)]
		err = fmt.Errorf("unexpected argument %q", extra)
		if slices.Contains(args, "true") || slices.Contains(args, "false") {
			err = fmt.Errorf("%w: write a truth value as --flag=false", err)
		}
	}
	return withUsage(c, err)
}

func unknownCommand(c *cobra.Command, name string) error {
	names := commandNames(c)
	return usagef("unknown command %q for %q%s\ncommands: %s", name, c.CommandPath(), didYouMean(name, names), strings.Join(names, ", "))
}

func commandNames(c *cobra.Command) (names []string) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
		}
	}
	return names
}

// didYouMean returns the end of a sentence with the nearest names; empty if none is near.
func didYouMean(typed string, names []string) string {
	var all cobra.Command // cobra measures distances only for commands
	for _, name := range names {
		all.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
	}
	for all.SuggestionsMinimumDistance = 1; all.SuggestionsMinimumDistance <= 2; all.SuggestionsMinimumDistance++ {
		if near := all.SuggestionsFor(typed); len(near) > 0 {
			return "; did you mean " + strings.Join(near, " or ") + "?"
		}
	}
	return ""
}

func isTruthValue(arg string) bool {
	return strings.EqualFold(arg, "true") || strings.EqualFold(arg, "false")
}

// truthValueHint explains a command line with a boolean flag and an argument true or false; empty for others.
func truthValueHint(c *cobra.Command) string {
	args := c.Flags().Args()
	n := slices.IndexFunc(args, isTruthValue)
	if n < 0 || strings.Contains(c.Use, "VALUE") { // there it is a valid argument
		return ""
	}
	var forms []string
	c.Flags().Visit(func(f *pflag.Flag) {
		if f.Value.Type() == "bool" && f.Value.String() == "true" {
			forms = append(forms, "--"+f.Name+"="+args[n])
		}
	})
	if forms == nil {
		return ""
	}
	return args[n] + " was read as an argument: as the value of a flag, write " + strings.Join(forms, " or ")
}
