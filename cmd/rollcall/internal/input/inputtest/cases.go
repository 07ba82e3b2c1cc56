// Package inputtest has the cases that every flag and setting of a kind must pass.
package inputtest

import (
	"cmp"
	"errors"
	"os"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/input"
)

// Case gives texts to a flag one after the other. A file or a variable gets only cases with one text.
type Case struct {
	Texts         []string
	want, refusal string
}

// Cases returns what every flag and setting of a kind must do. They need [Prepare].
func Cases(k input.Kind) []Case {
	reads := func(want string, texts ...string) Case { return Case{Texts: texts, want: want} }
	refuses := func(text, refusal string) Case { return Case{Texts: []string{text}, refusal: refusal} }
	return map[input.Kind][]Case{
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

// Check compares a value. Its error is that of the parser, and invalid that of the whole configuration.
func (c Case) Check(t *testing.T, where, got string, err, invalid error) {
	t.Helper()
	if c.refusal != "" {
		require.ErrorContains(t, cmp.Or(err, invalid), c.refusal, "%s with %q", where, c.Texts)
		return
	}
	require.NoError(t, err, "%s with %q", where, c.Texts)
	require.Equal(t, c.want, got, "%s with %q", where, c.Texts)
}

// Give sets a flag to each text of the case.
func (c Case) Give(v pflag.Value) (err error) {
	for _, text := range c.Texts {
		err = errors.Join(err, v.Set(text))
	}
	return err
}

// Reads returns the case of a text with a value.
func Reads(want, text string) Case { return Case{Texts: []string{text}, want: want} }

// Prepare sets the home directory to /home/ann, and changes to a directory with a file named no.
func Prepare(t *testing.T) {
	t.Helper()
	t.Setenv("HOME", "/home/ann")
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("no", nil, 0o600))
}
