package main

import (
	"fmt"

	"github.com/spf13/pflag"
)

// addSettings adds a flag for each setting.
func addSettings(flags *pflag.FlagSet) {
	flags.String("config", "", "YAML file with settings")
	for _, s := range accepted() {
		f := flags.VarPF(&settingFlag{setting: s, value: s.def}, s.flag(), "", s.doc)
		f.Hidden = s.successor != ""
		if f.Value.Type() == "bool" {
			f.NoOptDefVal = "true"
		}
	}
}

// flagValues returns the values of the flags that were given.
func flagValues(flags *pflag.FlagSet) givenValues {
	out := make(givenValues)
	flags.Visit(func(f *pflag.Flag) {
		if given, ok := f.Value.(*settingFlag); ok {
			out[given.key] = given.value
		}
	})
	return out
}

// settingFlag implements pflag.Value, so that a flag reads its value as files and variables do.
type settingFlag struct {
	setting
	value any
	given bool
}

func (f *settingFlag) Set(text string) error {
	if f.given {
		text = f.kind().repeat(f.String(), text)
	}
	value, err := f.parse(text)
	if err == nil {
		f.value, f.given = value, true
	}
	return err
}

func (f *settingFlag) String() string { return fmt.Sprint(f.value) }

// Type names the value in the help.
func (f *settingFlag) Type() string { return f.typeName() }
