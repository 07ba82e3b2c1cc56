package yamlfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type example struct {
	name    string
	plain   bool
	timeout time.Duration
	servers []string
}

func readExample(text string) (e example, err error) {
	values, err := Parse("f.yaml", text)
	if err != nil {
		return e, err
	}
	var group []Value
	if err := Decode(values, Field{"base", new([]Value)}, Field{"a", &group}); err != nil {
		return e, err
	}
	err = Decode(group,
		Field{"name", &e.name}, Field{"plain", &e.plain}, Field{"timeout", &e.timeout}, Field{"servers", &e.servers})
	return e, err
}

func TestDecode_ReadsValuesAsWritten(t *testing.T) {
	for text, want := range map[string]example{
		"":                                    {},
		"---\n---\na:\n  name:\n---\n":        {},
		"a: {name: 010, plain: Yes}":          {name: "010", plain: true},
		"a: {timeout: 3s, servers: 'x, y z'}": {timeout: 3 * time.Second, servers: []string{"x", "y", "z"}},

		"base: &b {name: x, servers: [y]}\na: {<<: *b, name: z}": {name: "z", servers: []string{"y"}},
	} {
		got, err := readExample(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
}

func TestDecode_Mistake_HasPlaceAndNextStep(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n---\n---\nbase:":        "line 3: a second YAML document",
		"a:\n\tname: x":              "not with tabs (see line 2)",
		"a:\n  name: !dev":           "a.name begins with ! or &",
		"a:\n  name: &dev":           "a.name begins with ! or &",
		"a:\n  name：x":               "line 1: a must be a group of keys, indented below the name; a key ends with a full-width",
		"a:\n  name=x":               "in place of `key=value`",
		"a:\n\u00a0\u00a0name: x":    "line 2: it has no-break spaces",
		"a:\n  name: x\n  name: y":   "already defined at line 2",
		"a:\n  nzme:\n    x":         `line 2: unknown key "a.nzme"; did you mean name?`,
		"a: {colour: x}":             "the keys here are name, plain, timeout, servers",
		"a: {name: [x]}":             "a.name must be a single value",
		"a: {servers: {x: y}}":       "a.servers must be a list",
		"a: {plain: si, timeout: 3}": "true or false\nf.yaml, line 1: a.timeout is \"3\": it must be a duration with a unit",
	} {
		_, err := readExample(text)
		require.ErrorContains(t, err, want, text)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("base: &b {name: x, servers: [y]}\na: {<<: *b, timeout: 1s}")
	f.Add("a: &a {<<: *a}")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := readExample(text); err != nil {
			require.ErrorContains(t, err, "f.yaml")
		}
	})
}
