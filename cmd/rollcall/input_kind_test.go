package main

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
)

// kindCase gives texts to a flag one after the other. A file or a variable gets only cases with one text.
type kindCase struct {
	texts         []string
	want, refusal string
}

// kindCases returns what every flag and setting of a kind must do. The home directory is /home/ann,
// and the working directory has a file named no.
func kindCases(k kind) []kindCase {
	reads := func(want string, texts ...string) kindCase { return kindCase{texts: texts, want: want} }
	refuses := func(text, refusal string) kindCase { return kindCase{texts: []string{text}, refusal: refusal} }
	return map[kind][]kindCase{
		kindBool:  {reads("true", "Yes"), reads("false", "on", "OFF"), refuses("ture", "true or false"), refuses("", "true or false")},
		kindInt:   {reads("1000", "1_000"), reads("2", "1", "2"), refuses("010", "8 or 10"), refuses("", "whole number")},
		kindFloat: {reads("0.5", "2", " 0.5"), refuses("0,5", "must be a number"), refuses("", "must be a number")},
		kindDuration: {
			reads("48h0m0s", "2 D"), reads("2s", "1s", "2s"), reads("3h0m0s", "10800000000000"),
			refuses("30", "needs its unit"), refuses("2592000000", "needs its unit"), refuses("", "must be a duration"),
		},
		kindText:   {reads("~/A, b", "~/A, b"), reads("b", "a", "b"), reads("", "a", ""), refuses("\xff", "not UTF-8")},
		kindWord:   {reads("b", "a", "b"), reads("", "a", ""), refuses("\xff", "not UTF-8")},
		kindListen: {reads(":1", ":1"), reads(":2", ":1", ":2"), reads("", ":1", ""), refuses(":70000", ":70000")},
		kindPath: {
			reads("/home/ann/a b", "~/a b"), reads("b", "a", "b"), reads("", "a", ""), reads("./off", "./off"), reads("no", "no"), reads("1", "1"),
			refuses("Off", "must be a path"), refuses("$HOME/a", "not replaced"), refuses("~bob/a", "another user"), refuses("a\rb", "control"),
		},
		kindList: {reads("1,2,3", "1, 2 3,"), reads("1,2", "1", "2"), refuses("1\uff0c2", "full-width comma")},
		kindTags: {reads("a b,c", "a b, c,"), reads("a,b", "a", "b"), reads("", "a", ""), reads("a\uff0cb", "a\uff0cb")},
		kindPaths: {
			reads("/home/ann/a b,n=/home/ann/c,./d=~", "~/a b, n=~/c,./d=~"), reads("a,b", "a", "b"), reads("", "a", ""),
			refuses("n=off", "must be a path"), refuses("a,$HOME/b", "not replaced"),
		},
		kindRepeated: {reads("A b,c", "A b", "c"), refuses("\xff", "not UTF-8")},
	}[k]
}

// casesOf adds the cases that depend on the words and the unit of a flag.
func casesOf(f *pflag.Flag) []kindCase {
	cases := kindCases(flagKind(f))
	s, isSetting := f.Value.(*settingFlag)
	if !isSetting {
		if flagKind(f) == kindWord {
			cases = append(cases, kindCase{texts: []string{"JSON"}, want: "json"})
		}
		return cases
	}
	for word := range strings.FieldsSeq(s.tag.Get("words")) {
		if s.isText() {
			cases = append(cases, kindCase{texts: []string{strings.ToUpper(word)}, want: word})
		}
	}
	if unit := s.tag.Get("unit"); unit != "" {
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
func (c kindCase) checkSetting(t *testing.T, s setting) {
	t.Helper()
	check := func(where string, values givenValues, err error) {
		cfg, _, invalid := mergeSettings(values, nil, nil)
		c.check(t, where, fmt.Sprint(s.field(&cfg)), err, invalid)
	}
	flag := &settingFlag{setting: s, value: s.def}
	err := c.give(flag)
	check("--"+s.flag(), givenValues{s.key: flag.value}, err)
	if text := c.texts[0]; len(c.texts) == 1 && text != "" && text != "\xff" {
		values, err := yamlValues("node.yaml", s.key+": "+strconv.Quote(text))
		check(s.key, values, err)
		values, err = variableValues([]string{s.env() + "=" + text})
		check(s.env(), values, err)
	}
}

// checkFlag gives a case to the flag of a command, as if it were not given before.
func (c kindCase) checkFlag(t *testing.T, where string, f *pflag.Flag) {
	t.Helper()
	value := f.Value.String
	if v, ok := f.Value.(*inputFlag); ok {
		v.given = false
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
			if flagKind(f) == kindText && f.Name != "server" {
				require.NotRegexp(t, `(?i)^(\w+ )?(file|folder|directory)\b|commas|host:port`, f.Usage, "%s is no plain text", where)
			}
			switch s, isSetting := f.Value.(*settingFlag); {
			case !isSetting:
				flagsSeen++
				for _, one := range cases {
					one.checkFlag(t, where, f)
				}
			case !settingsSeen[s.key]:
				settingsSeen[s.key] = true
				for _, one := range cases {
					one.checkSetting(t, s.setting)
				}
			}
		})
	})
	require.Len(t, settingsSeen, len(accepted()))
	require.NotZero(t, flagsSeen)
	t.Logf("%d flags, %d settings", flagsSeen, len(settingsSeen))
}
