package settings

import (
	"fmt"

	"github.com/spf13/pflag"
)

// AddFlags adds a flag for each setting.
func AddFlags(flags *pflag.FlagSet) {
	flags.String("config", "", "YAML file with settings")
	for _, s := range Accepted() {
		f := flags.VarPF(&Flag{Setting: s, Value: s.Default}, s.Flag(), "", s.Doc)
		f.Hidden = s.successor != ""
		if f.Value.Type() == "bool" {
			f.NoOptDefVal = "true"
		}
	}
}

// flagValues returns the values of the flags that were given.
func flagValues(flags *pflag.FlagSet) GivenValues {
	out := make(GivenValues)
	flags.Visit(func(f *pflag.Flag) {
		if given, ok := f.Value.(*Flag); ok {
			out[given.Key] = given.Value
		}
	})
	return out
}

// Flag implements pflag.Value, so that a flag reads its value as files and variables do.
type Flag struct {
	Setting
	Value any
	given bool
}

func (f *Flag) Set(text string) error {
	if f.given {
		text = f.Kind().Repeat(f.String(), text)
	}
	value, err := f.parse(text)
	if err == nil {
		f.Value, f.given = value, true
	}
	return err
}

func (f *Flag) String() string { return fmt.Sprint(f.Value) }

// Type names the value in the help.
func (f *Flag) Type() string { return f.typeName() }
