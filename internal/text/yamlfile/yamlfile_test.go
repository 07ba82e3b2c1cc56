package yamlfile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type example struct {
	Name    string        `yaml:"name"`
	Plain   Bool          `yaml:"plain"`
	Timeout time.Duration `yaml:"timeout"`
	Servers List          `yaml:"servers"`
}

func readExample(text string) (example, error) {
	root, err := Parse("f.yaml", text)
	if err != nil {
		return example{}, err
	}
	var file struct{ Base, A example }
	err = root.Decode(&file)
	return file.A, err
}

func TestDecode_ReadsValuesAsWritten(t *testing.T) {
	for text, want := range map[string]example{
		"":                                    {},
		"---\n---\na:\n  name:\n---\n":        {},
		"a: {name: 010, plain: Yes}":          {Name: "010", Plain: true},
		"a: {name: off, plain: 1}":            {Name: "off", Plain: true},
		"a: {timeout: 3s, servers: 'x, y z'}": {Timeout: 3 * time.Second, Servers: List{"x", "y", "z"}},
		"a:\n  servers: [\n    x,\n  y\n  ]":  {Servers: List{"x", "y"}},

		"base: &b {name: x, servers: [y]}\na: {<<: *b, name: z}": {Name: "z", Servers: List{"y"}},
	} {
		got, err := readExample(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
}

func TestDecode_Mistake_HasPlaceButNoValueOrGoType(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n---\n---\nbase:":            "line 3: a second YAML document",
		"a:\n\tname: x":                  "line 2: found character that cannot start any token; check this line and those before it",
		"a:\n  name: !hidden":            "line 2: a value begins with ! or &",
		"a:\n  name: &hidden":            "line 2: a value begins with ! or &",
		"a:\n  name: *hidden":            "line 2: unknown anchor",
		"a:\n  name: 'hidden\n\n":        "quoted scalar in line 2",
		"a:\n  name: !!int hidden":       "the value has the wrong type",
		"a:\n  name=hidden":              "line 2: expected `key: value`",
		"a: !hidden x":                   "line 1: expected `key: value`",
		"a:\n  name: x\n  name: y":       `line 3: mapping key "name" already defined at line 2`,
		"a:\n  nzme: hidden":             `line 2: unknown key "nzme"`,
		"a:\n  name\u00a0: hidden":       `line 2: unknown key "name\u00a0"`,
		"a: {name: [hidden]}":            "line 1: expected a single value",
		"a: {servers: {x: hidden}}":      "line 1: expected a single value",
		"a: {plain: hidden, timeout: 3}": "true or false\nf.yaml, line 1: expected a duration with a unit",
	} {
		_, err := readExample(text)
		require.ErrorContains(t, err, want, text)
		require.NotRegexp(t, `hidden|yamlfile\.|struct |string`, err.Error())
	}
}

func TestMembers_OfASecretFile_QuotesNothing(t *testing.T) {
	root, err := Parse("f.yaml", "# a secret\nhidden\n")
	require.NoError(t, err)
	_, err = root.Members()
	require.EqualError(t, err, "f.yaml, line 2: expected `key: value` lines, each with a space after the colon (no full-width colon or no-break space)")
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
