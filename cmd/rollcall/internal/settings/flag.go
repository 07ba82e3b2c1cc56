package settings

import (
	"fmt"

	"github.com/spf13/pflag"
)

// AddFlags adds a flag for each setting.
func AddFlags(flags *pflag.FlagSet) {
	for _, s := range All() {
		s.addFlag(flags)
	}
}

func (s Setting) addFlag(flags *pflag.FlagSet) {
	f := flags.VarPF(&Flag{Setting: s, value: s.Default}, s.flag(), "", s.Doc)
	if f.Value.Type() == "bool" {
		f.NoOptDefVal = "true"
	}
}

// flagValues returns the values of the flags that were given.
func flagValues(flags *pflag.FlagSet) givenValues {
	out := make(givenValues)
	flags.Visit(func(f *pflag.Flag) {
		if given, ok := f.Value.(*Flag); ok {
			out[given.Key] = given.value
		}
	})
	return out
}

// Flag implements pflag.Value, so that a flag reads its value as files and variables do.
type Flag struct {
	Setting
	value any
	given bool
}

// Set implements pflag.Value.
func (f *Flag) Set(text string) error {
	if f.given {
		text = f.Kind().Repeat(f.String(), text)
	}
	value, err := f.parse(text)
	if err == nil {
		f.value, f.given = value, true
	}
	return err
}

func (f *Flag) String() string { return fmt.Sprint(f.value) }

// Type names the value in the help.
func (f *Flag) Type() string { return f.typeName() }
