package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/settings"
)

// ErrDifferent is the result of a comparison that has found differences. The program exits with 3.
var ErrDifferent = errors.New("there are differences")

// InvalidAsUsage makes a value that the server has refused a mistake in the command line.
func InvalidAsUsage(err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeInvalid {
		return Usagef("%s", cell{e.Text})
	}
	return err
}

// ChangedFlag returns the value of an option if the command line has it, and nil otherwise.
func ChangedFlag[T any](c *cobra.Command, name string, value T) *T {
	if !c.Flags().Changed(name) {
		return nil
	}
	return &value
}

// UsageError is a mistake in the command line. The program exits with 2.
type UsageError struct{ error }

func (e UsageError) Unwrap() error { return e.error }

// Usage returns err as a [usageError].
func Usage(err error) error { return UsageError{err} }

// Usagef returns a [usageError].
func Usagef(format string, args ...any) error { return UsageError{fmt.Errorf(format, args...)} }

// ExitCode returns the status with which the program ends after a command.
func ExitCode(err error) int {
	if _, ok := errors.AsType[UsageError](err); ok {
		return 2
	}
	if _, ok := errors.AsType[settings.FlagError](err); ok {
		return 2
	}
	if errors.Is(err, ErrDifferent) {
		return 3
	}
	if err != nil {
		return 1
	}
	return 0
}

// CheckUsage makes every mistake in the name, the arguments and the flags of a command and of those below
// it a [usageError]. Cobra would answer some with the help text and success.
func CheckUsage(c *cobra.Command) {
	for _, sub := range c.Commands() {
		CheckUsage(sub)
	}
	group, check, flagError := !c.Runnable(), c.Args, c.FlagErrorFunc()
	if group {
		c.RunE = func(c *cobra.Command, _ []string) error {
			c.PrintErrf("%s\n\n%s\n", cmp.Or(c.Long, c.Short), c.UsageString())
			return Usagef("%s needs a command: %s", c.CommandPath(), strings.Join(commandNames(c), ", "))
		}
	}
	if check == nil {
		check = cobra.NoArgs
	}
	c.Args = func(c *cobra.Command, args []string) error {
		if group && len(args) > 0 {
			return UnknownCommand(c, args[0])
		}
		if n := slices.Index(args, ""); n >= 0 { // a variable of the shell that is not set
			return WithUsage(c, fmt.Errorf("argument %d is empty", n+1))
		}
		if err := check(c, args); err != nil {
			return wrongArguments(c, args, err)
		}
		return WithUsage(c, errors.Join(c.ValidateRequiredFlags(), c.ValidateFlagGroups()))
	}
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		if group && c.Flags().NArg() > 0 { // the flag may be one of the command that was meant
			return UnknownCommand(c, c.Flags().Arg(0))
		}
		if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && len(unknown.GetSpecifiedName()) > 1 {
			var names []string
			c.Flags().VisitAll(func(f *pflag.Flag) {
				if !f.Hidden {
					names = append(names, "--"+f.Name)
				}
			})
			return WithUsage(c, fmt.Errorf("%w%s", err, input.DidYouMean("--"+unknown.GetSpecifiedName(), names)))
		}
		return WithUsage(c, flagError(c, err))
	})
}

// CheckHelpTopic refuses the help for a command that does not exist.
func CheckHelpTopic(c *cobra.Command, args []string) error {
	found, rest, err := c.Root().Find(args)
	if err == nil && len(rest) > 0 && found.HasSubCommands() {
		return UnknownCommand(found, rest[0])
	}
	return err
}

func WithUsage(c *cobra.Command, err error) error {
	if err == nil {
		return nil
	}
	return Usagef("%w\nusage: %s", err, c.UseLine())
}

// wrongArguments replaces the errors of cobra, which count arguments or take them for commands.
func wrongArguments(c *cobra.Command, args []string, err error) error {
	if ExitCode(err) == 2 {
		return err
	}
	if text := err.Error(); !strings.Contains(text, "arg(s)") && !strings.HasPrefix(text, "unknown command") {
		return WithUsage(c, err)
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
	return WithUsage(c, err)
}

func UnknownCommand(c *cobra.Command, name string) error {
	names := commandNames(c)
	return Usagef("unknown command %q for %q%s\ncommands: %s", name, c.CommandPath(), input.DidYouMean(name, names), strings.Join(names, ", "))
}

func commandNames(c *cobra.Command) (names []string) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
		}
	}
	return names
}

func IsTruthValue(arg string) bool {
	return strings.EqualFold(arg, "true") || strings.EqualFold(arg, "false")
}

// TruthValueHint explains a command line with a boolean flag and an argument true or false; empty for others.
func TruthValueHint(c *cobra.Command) string {
	args := c.Flags().Args()
	n := slices.IndexFunc(args, IsTruthValue)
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
