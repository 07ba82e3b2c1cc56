package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/settings"
)

// kindCase gives texts to a flag one after the other. A file or a variable gets only cases with one text.
type kindCase struct {
	texts         []string
	want, refusal string
}

// kindCases returns what every flag and setting of a kind must do. The home directory is /home/ann,
// and the working directory has a file named no.
func kindCases(k input.Kind) []kindCase {
	reads := func(want string, texts ...string) kindCase { return kindCase{texts: texts, want: want} }
	refuses := func(text, refusal string) kindCase { return kindCase{texts: []string{text}, refusal: refusal} }
	return map[input.Kind][]kindCase{
		input.Bool:  {reads("true", "Yes"), reads("false", "on", "OFF"), refuses("ture", "true or false"), refuses("", "true or false")},
		input.Int:   {reads("1000", "1_000"), reads("2", "1", "2"), refuses("010", "8 or 10"), refuses("", "whole number")},
		input.Float: {reads("0.5", "2", " 0.5"), refuses("0,5", "must be a number"), refuses("", "must be a number")},
		input.Duration: {
			reads("48h0m0s", "2 D"), reads("2s", "1s", "2s"), reads("3h0m0s", "10800000000000"),
			refuses("30", "needs its unit"), refuses("2592000000", "needs its unit"), refuses("", "must be a duration"),
		},
		input.Text:   {reads("~/A, b", "~/A, b"), reads("b", "a", "b"), reads("", "a", ""), refuses("\xff", "not UTF-8")},
		input.Word:   {reads("b", "a", "b"), reads("", "a", ""), refuses("\xff", "not UTF-8")},
		input.Listen: {reads(":1", ":1"), reads(":2", ":1", ":2"), reads("", ":1", ""), refuses(":70000", ":70000")},
		input.Path: {
			reads("/home/ann/a b", "~/a b"), reads("b", "a", "b"), reads("", "a", ""), reads("./off", "./off"), reads("no", "no"), reads("1", "1"),
			refuses("Off", "must be a path"), refuses("$HOME/a", "not replaced"), refuses("~bob/a", "another user"), refuses("a\rb", "control"),
		},
		input.List: {reads("1,2,3", "1, 2 3,"), reads("1,2", "1", "2"), refuses("1\uff0c2", "full-width comma")},
		input.Tags: {reads("a b,c", "a b, c,"), reads("a,b", "a", "b"), reads("", "a", ""), reads("a\uff0cb", "a\uff0cb")},
		input.Paths: {
			reads("/home/ann/a b,n=/home/ann/c,./d=~", "~/a b, n=~/c,./d=~"), reads("a,b", "a", "b"), reads("", "a", ""),
			refuses("n=off", "must be a path"), refuses("a,$HOME/b", "not replaced"),
		},
		input.Repeated: {reads("A b,c", "A b", "c"), refuses("\xff", "not UTF-8")},
	}[k]
}

// casesOf adds the cases that depend on the words and the unit of a flag.
func casesOf(f *pflag.Flag) []kindCase {
	cases := kindCases(flagKind(f))
	s, isSetting := f.Value.(*settings.Flag)
	if !isSetting {
		if flagKind(f) == input.Word {
			cases = append(cases, kindCase{texts: []string{"JSON"}, want: "json"})
		}
		return cases
	}
	for word := range strings.FieldsSeq(s.Tag.Get("words")) {
		if s.IsText() {
			cases = append(cases, kindCase{texts: []string{strings.ToUpper(word)}, want: word})
		}
	}
	if unit := s.Tag.Get("unit"); unit != "" {
		cases = append(cases, kindCase{texts: []string{"3 " + unit}, want: "3"})
	}
	return cases
}

// check compares a value. Its error is that of the parser, and invalid that of the whole configuration.
func (c kindCase) check(t *testing.T, where, got string, err, invalid error) {
	t.Helper()
	if c.refusal != "" {
		require.ErrorContains(t, cmp.Or(err, invalid), c.refusal, "%s with %q", where, c.texts)
		return
	}
	require.NoError(t, err, "%s with %q", where, c.texts)
	require.Equal(t, c.want, got, "%s with %q", where, c.texts)
}

// checkSetting gives a case to a setting in each source that can hold it.
func (c kindCase) checkSetting(t *testing.T, s settings.Setting) {
	t.Helper()
	check := func(where string, values settings.GivenValues, err error) {
		cfg, _, invalid := settings.MergeSettings(nil, values, nil, nil)
		c.check(t, where, fmt.Sprint(s.Field(&cfg)), err, invalid)
	}
	flag := &settings.Flag{Setting: s, Value: s.Default}
	err := c.give(flag)
	check("--"+s.Flag(), settings.GivenValues{s.Key: flag.Value}, err)
	if text := c.texts[0]; len(c.texts) == 1 && text != "" && text != "\xff" {
		values, err := settings.YamlValues("node.yaml", s.Key+": "+strconv.Quote(text))
		check(s.Key, values, err)
		values, err = settings.VariableValues(input.Variables{s.Env(): text})
		check(s.Env(), values, err)
	}
}

// checkFlag gives a case to the flag of a command, as if it were not given before.
func (c kindCase) checkFlag(t *testing.T, where string, f *pflag.Flag) {
	t.Helper()
	value := f.Value.String
	if v, ok := f.Value.(*cli.InputFlag); ok {
		v.Given = false
		if slice, ok := v.Value.(pflag.SliceValue); ok {
			require.NoError(t, slice.Replace(nil))
			value = func() string { return strings.Join(slice.GetSlice(), ",") }
		}
	}
	err := c.give(f.Value)
	c.check(t, where, value(), err, nil)
}

func (c kindCase) give(v pflag.Value) (err error) {
	for _, text := range c.texts {
		err = errors.Join(err, v.Set(text))
	}
	return err
}

func TestKinds_EveryFlagAndSettingHasOneAndBehavesSo(t *testing.T) {
	t.Setenv("HOME", "/home/ann")
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("no", nil, 0o600))
	root := newRoot()
	root.SetErr(io.Discard)
	settingsSeen, flagsSeen := make(map[string]bool), 0
	eachCommand(root, func(c *cobra.Command, _ []string) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			where, cases := c.CommandPath()+" --"+f.Name, casesOf(f)
			require.NotEmpty(t, kindCases(flagKind(f)), "%s has no kind: see stringFlagKind, or the tags of server.Config", where)
			if flagKind(f) == input.Text && f.Name != "server" {
				require.NotRegexp(t, `(?i)^(\w+ )?(file|folder|directory)\b|commas|host:port`, f.Usage, "%s is no plain text", where)
			}
			switch s, isSetting := f.Value.(*settings.Flag); {
			case !isSetting:
				flagsSeen++
				for _, one := range cases {
					one.checkFlag(t, where, f)
				}
			case !settingsSeen[s.Key]:
				settingsSeen[s.Key] = true
				for _, one := range cases {
					one.checkSetting(t, s.Setting)
				}
			}
		})
	})
	require.Len(t, settingsSeen, len(settings.Accepted()))
	require.NotZero(t, flagsSeen)
	t.Logf("%d flags, %d settings", flagsSeen, len(settingsSeen))
}

func flagKind(f *pflag.Flag) input.Kind {
	if v, ok := f.Value.(interface{ Kind() input.Kind }); ok {
		return v.Kind()
	}
	return input.TypeKind(f.Value.Type())
}
