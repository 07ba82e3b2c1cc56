package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var errNotUTF8 = errors.New("it is not UTF-8: convert it with iconv, or set the terminal to UTF-8")

// readAsSettings makes the flags and arguments of a command, and of those below it, read values as settings do.
func readAsSettings(c *cobra.Command) {
	for _, sub := range c.Commands() {
		readAsSettings(sub)
	}
	wrap := func(f *pflag.Flag) {
		switch v := f.Value.(type) {
		case *settingFlag, *waitValue, *serverValue, inputFlag:
		default:
			f.Value = inputFlag{v, f.Name}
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
			}
			var err error
			if args[n], err = inputText(strings.ToLower(name), text); err != nil {
				return withUsage(c, fmt.Errorf("%s is %q: %w", name, text, err))
			}
		}
		return nil
	}
}

// inputText reads the text of a flag or an argument. Only the name of a file may have any encoding.
func inputText(name, text string) (string, error) {
	switch {
	case strings.HasSuffix(name, "file") || slices.Contains([]string{"ca", "config", "data-dir"}, name):
		if strings.HasPrefix(text, "~/") && !pathExists(text) {
			return expandHome(text)
		}
	case !utf8.ValidString(text):
		return "", errNotUTF8
	case slices.Contains([]string{"output", "action", "scenario"}, name):
		return strings.ToLower(text), nil
	}
	return text, nil
}

// inputFlag hands a value to a flag of pflag in the one notation that both read alike.
type inputFlag struct {
	pflag.Value
	name string
}

func (f inputFlag) Set(text string) error {
	text, err := inputText(f.name, text)
	if err != nil {
		return err
	}
	var value any = text
	switch word := strings.ToLower(strings.TrimSpace(text)); f.Type() {
	case "bool":
		value, err = parseSettingBool(word)
	case "duration":
		value, err = parseSettingDuration(word)
	case "int":
		value, err = parseSettingNumber(word)
	case "float64", "intSlice":
		value = strings.ReplaceAll(word, ", ", ",")
	}
	if err == nil {
		err = f.Value.Set(fmt.Sprint(value))
	}
	switch {
	case errors.Is(err, strconv.ErrRange):
		return errSettingRange
	case errors.Is(err, strconv.ErrSyntax) && f.Type() == "intSlice":
		return errors.New("it must be whole numbers, separated by commas")
	case errors.Is(err, strconv.ErrSyntax):
		return errors.New("it must be a number, such as 2 or 0.5")
	}
	return err
}
