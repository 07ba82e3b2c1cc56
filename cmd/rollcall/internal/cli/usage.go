package cli

import (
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
		return Reword(err, Usagef("%s", cell{e.Text}))
	}
	return err
}

// UsageError is a mistake in the command line. The program exits with 2.
type UsageError struct{ error }

func (e UsageError) Unwrap() error { return e.error }

// Usage returns err as a [UsageError].
func Usage(err error) error { return UsageError{err} }

// Usagef returns a [UsageError].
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
	if errors.Is(err, ErrUnsafe) {
		return 4
	}
	if err != nil {
		return 1
	}
	return 0
}

// checkHelpTopic refuses the help for a command that does not exist.
func checkHelpTopic(c *cobra.Command, args []string) error {
	found, rest, err := c.Root().Find(args)
	if err == nil && len(rest) > 0 && found.HasSubCommands() {
		return unknownCommand(found, rest[0])
	}
	return err
}

// WithUsage returns err as a [UsageError] with the usage line of a command; nil for nil.
func WithUsage(c *cobra.Command, err error) error {
	if err == nil {
		return nil
	}
	return Usagef("%w\nusage: %s", err, c.UseLine())
}

// IsTruthValue reports whether an argument is true or false.
func IsTruthValue(arg string) bool {
	return strings.EqualFold(arg, "true") || strings.EqualFold(arg, "false")
}

// TruthValueHint explains a command line with a boolean flag and an argument true or false; empty for others.
func TruthValueHint(c *cobra.Command) string {
	args := c.Flags().Args()
	n := slices.IndexFunc(args, IsTruthValue)
	if n < 0 {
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

// flagError returns a mistake in the flags of a command, with the nearest name for an unknown one.
func flagError(c *cobra.Command, err error) error {
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && len(unknown.GetSpecifiedName()) > 1 {
		if removal := settings.Removal(unknown.GetSpecifiedName()); removal != "" {
			return Usagef("%w; %s", err, removal)
		}
		var names []string
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden || f.Name == "help" {
				names = append(names, "--"+f.Name)
			}
		})
		return WithUsage(c, fmt.Errorf("%w%s", err, input.DidYouMean("--"+unknown.GetSpecifiedName(), names)))
	}
	return WithUsage(c, err)
}
