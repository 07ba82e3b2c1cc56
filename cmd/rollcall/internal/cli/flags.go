package cli

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/settings"
)

// StringFlag adds a flag whose value is a path, a word or a list. A string flag of pflag itself is plain text.
func StringFlag(flags *pflag.FlagSet, kind input.Kind, into *string, name, value, usage string) {
	flags.StringVar(into, name, value, usage)
	withKind(flags.Lookup(name), kind)
}

func withKind(f *pflag.Flag, kind input.Kind) *pflag.Flag {
	f.Value = &inputFlag{Value: f.Value, name: f.Name, kind: kind}
	return f
}

// ChangedFlag returns the value of a flag if the command line has it, and nil otherwise.
func ChangedFlag[T any](c *cobra.Command, name string, value T) *T {
	if !c.Flags().Changed(name) {
		return nil
	}
	return &value
}

// readFlagsAsSettings makes the flags of a command, and of those below it, read their values as settings do. The
// kind of a value follows from the type of its flag.
func readFlagsAsSettings(c *cobra.Command) {
	for _, sub := range c.Commands() {
		readFlagsAsSettings(sub)
	}
	wrap := func(f *pflag.Flag) {
		switch v := f.Value.(type) {
		case *settings.Flag, *waitValue, *serverValue:
		case *inputFlag:
			v.command = c
		default:
			f.Value = &inputFlag{Value: v, name: f.Name, kind: input.TypeKind(v.Type()), command: c}
			if f.DefValue == "[]" || f.DefValue == "0s" { // the help hides these only for the types of pflag
				f.DefValue = ""
			}
		}
	}
	c.Flags().VisitAll(wrap)
	c.PersistentFlags().VisitAll(wrap)
}

// inputFlag reads a value by its kind, and hands it to a flag of pflag in the one notation that both read alike.
type inputFlag struct {
	pflag.Value
	name    string
	kind    input.Kind
	command *cobra.Command // for warnings
	given   bool
}

// Kind returns how the value is read.
func (f *inputFlag) Kind() input.Kind { return f.kind }

// Set implements pflag.Value.
func (f *inputFlag) Set(text string) error {
	if f.given && f.Type() == "string" { // the slices of pflag grow by themselves
		text = f.kind.Repeat(f.String(), text)
	}
	value, err := f.kind.Parse(text)
	if err != nil {
		return err
	}
	text, warnings, err := f.kind.Resolve(f.name, fmt.Sprint(value))
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		f.command.PrintErrln("warning:", warning)
	}
	f.given = true
	switch err := f.Value.Set(text); {
	case errors.Is(err, strconv.ErrRange):
		return input.ErrRange
	case errors.Is(err, strconv.ErrSyntax):
		return errors.New("it must be whole numbers, separated by commas")
	default:
		return err
	}
}
