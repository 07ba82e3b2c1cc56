package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/settings"
)

// pathArgument matches the placeholder of an argument that may be a path, such as DIR|FILE.zip.
var pathArgument = regexp.MustCompile(`FILE|DIR|PATH`)

// ReadAsSettings makes the flags and arguments of a command, and of those below it, read values as settings do.
func ReadAsSettings(c *cobra.Command) {
	for _, sub := range c.Commands() {
		ReadAsSettings(sub)
	}
	wrap := func(f *pflag.Flag) {
		switch v := f.Value.(type) {
		case *settings.Flag, *WaitValue, *serverValue, *InputFlag:
		default:
			f.Value = &InputFlag{Value: v, flag: f, command: c}
			if f.DefValue == "[]" || f.DefValue == "0s" { // the help hides these only for the types of pflag
				f.DefValue = ""
			}
		}
	}
	c.Flags().VisitAll(wrap)
	c.PersistentFlags().VisitAll(wrap)
	check, names := c.Args, strings.Fields(c.Use)[1:]
	c.Args = func(c *cobra.Command, args []string) error {
		if err := check(c, args); err != nil {
			return err
		}
		for n, text := range args {
			name := "argument"
			if n < len(names) {
				name = strings.Trim(names[n], "[]")
			} else if len(names) > 0 && strings.Contains(names[len(names)-1], "...") {
				name = strings.Trim(names[len(names)-1], "[]")
			}
			var err error
			if args[n], err = readArgument(name, text); err != nil {
				return WithUsage(c, fmt.Errorf("%s is %q: %w", name, text, err))
			}
		}
		return nil
	}
}

// readArgument reads an argument by its placeholder in the usage line. The name of a file may be any text,
// because it often comes from a pattern of the shell.
func readArgument(placeholder, text string) (string, error) {
	k := input.Text
	switch {
	case pathArgument.MatchString(placeholder):
		if strings.HasPrefix(text, "~/") && !input.PathExists(text) {
			return input.ExpandHome(text)
		}
		return text, nil
	case placeholder == "ACTION" || placeholder == "SCENARIO":
		k = input.Word
	}
	value, err := k.Parse(text)
	return fmt.Sprint(value), err
}

// InputFlag reads a value by its kind, and hands it to a flag of pflag in the one notation that both read alike.
type InputFlag struct {
	pflag.Value
	flag    *pflag.Flag
	command *cobra.Command // for warnings
	Given   bool
}

func (f *InputFlag) Set(text string) error {
	k := input.FlagKind(f.flag)
	if f.Given && f.Type() == "string" { // the slices of pflag grow by themselves
		text = k.Repeat(f.String(), text)
	}
	value, err := k.Parse(text)
	if err != nil {
		return err
	}
	text, warnings, err := k.Resolve(f.flag.Name, fmt.Sprint(value))
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		f.command.PrintErrln("warning:", warning)
	}
	f.Given = true
	switch err := f.Value.Set(text); {
	case errors.Is(err, strconv.ErrRange):
		return input.ErrRange
	case errors.Is(err, strconv.ErrSyntax):
		return errors.New("it must be whole numbers, separated by commas")
	default:
		return err
	}
}
