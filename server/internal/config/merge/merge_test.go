package merge

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

const section = "  enabled: true\n  timeout: 30\n  retries: 3\n"

func TestMerge_CombinesSeparateChanges(t *testing.T) {
	for name, x := range map[string]struct{ format, base, mine, theirs, want string }{
		"neighbouring keys": {"yaml", "a: 1\nb: 1\n", "a: 2\nb: 1\n", "a: 1\nb: 2\n", "a: 2\nb: 2\n"},
		"no final newline":  {"yaml", "a: 1", "a: 1\nb: 1", "a: 1\nc: 1", "a: 1\nc: 1\nb: 1"},
		"a section with equal lines between two others": {
			"yaml",
			"orders:\n" + section + "billing:\n" + section,
			"orders:\n" + section + "billing:\n  enabled: true\n  timeout: 30\n  retries: 5\n",
			"orders:\n" + section + "search:\n" + section + "billing:\n  enabled: true\n  timeout: 60\n  retries: 3\n",
			"orders:\n" + section + "search:\n" + section + "billing:\n  enabled: true\n  timeout: 60\n  retries: 5\n",
		},
		"a comment and its value": {"yaml", "# old\na: 1\n", "# new\na: 1\n", "# old\na: 2\n", "# new\na: 2\n"},
		"another indentation": {
			"yaml", "a:\n  b: 1\n  c:\n    d: 1\n", "a:\n    b: 2\n    c:\n        d: 1\n",
			"a:\n  b: 1\n  c:\n    d: 1\n    e: 1\n",
			"a:\n    b: 2\n    c:\n        d: 1\n        e: 1\n",
		},
		"two keys of one item": {
			"yaml", "r:\n- id: a\n  x: 1\n  y: 1\n", "r:\n- id: a\n  x: 2\n  y: 1\n",
			"r:\n- id: a\n  x: 1\n  y: 2\n- id: b\n",
			"r:\n- id: a\n  x: 2\n  y: 2\n- id: b\n",
		},
		"profiles": {
			"yaml", "a: 1\n---\nspring.profiles: prod\na: 1\n", "a: 1\n---\nspring.profiles: prod\na: 2\n",
			"a: 1\n---\nspring.profiles: dev\na: 1\n---\nspring.profiles: prod\na: 1\n",
			"a: 1\n---\nspring.profiles: dev\na: 1\n---\nspring.profiles: prod\na: 2\n",
		},
		"commas and comments": {
			"json", "{\n  \"a\": 1 // 一\n}\n", "{\n  \"a\": 1, // 一\n  \"b\": 1\n}\n",
			"{\n  \"a\": 2, // 一\n  \"c\": 1\n}\n",
			"{\n  \"a\": 2, // 一\n  \"c\": 1,\n  \"b\": 1\n}\n",
		},
		"one line": {"json", `{"a":1,"b":1,"c":1}`, `{"b":2,"c":1}`, `{"a":1,"b":1}`, `{"b":2}`},
		"a continued line": {
			"properties", "a=1,\\\n  b=2\nb=1\n", "a=1,\\\n  b=3\nb=1\n", "a=1,\\\n  b=2\nb=4\n", "a=1,\\\n  b=3\nb=4\n",
		},
		"a key before a new table": {
			"toml", "a = 1\n", "a = 1\nb = 1\n", "a = 1\n[t]\nc = 1\n", "a = 1\nb = 1\n[t]\nc = 1\n",
		},
		"plain text": {"", "a\nb\nc\n", "A\nb\nc\n", "a\nb\nC\n", "A\nb\nC\n"},
		"reformatted JSON": {
			"json", `{"a":1,"b":1}`, "{\n  \"a\": 1,\n  \"b\": 2\n}", `{"a":3,"b":1}`, "{\n  \"a\":3,\n  \"b\": 2\n}",
		},
		"an item of properties, and a new one": {
			"properties", "r[0].id=a\nr[0].x=1\n", "r[0].id=a\nr[0].x=2\n", "r[0].id=a\nr[0].x=1\nr[1].id=b\n",
			"r[0].id=a\nr[0].x=2\nr[1].id=b\n",
		},
		"placeholders": {"yaml", "a: @x@\nb: 1\n", "a: @y@\nb: 1\n", "a: @x@\nb: 2\n", "a: @y@\nb: 2\n"},
	} {
		got, err := Merge(t.Context(), x.format, Versions{x.base, x.mine, x.theirs}, nil)
		require.NoError(t, err, name)
		require.Equal(t, Result{Content: x.want}, got, name)
	}
}

func TestMerge_AChoiceLosesOnlyWhatItsConflictShows(t *testing.T) {
	const filters = "  filters:\n  - StripPrefix=1\n  - Retry=3\n"
	for name, x := range map[string]struct {
		format string
		Versions
		keys []string
		want map[Choice]string // for the same choice at each conflict
	}{
		"both append to a JSON list": {
			"json",
			Versions{
				"[\n  {\n    \"id\": 1\n  }\n]\n",
				"[\n  {\n    \"id\": 1\n  },\n  {\n    \"id\": 2\n  }\n]\n",
				"[\n  {\n    \"id\": 1\n  },\n  {\n    \"id\": 3\n  }\n]\n",
			},
			[]string{""},
			map[Choice]string{Both: "[\n  {\n    \"id\": 1\n  },\n  {\n    \"id\": 3\n  },\n  {\n    \"id\": 2\n  }\n]\n"},
		},
		"both append a route with the same filters": {
			"yaml",
			Versions{
				"r:\n- id: a\n  x: 1\n", "r:\n- id: a\n  x: 1\n- id: b\n" + filters, "r:\n- id: a\n  x: 2\n- id: c\n" + filters,
			},
			[]string{"r"},
			map[Choice]string{
				Mine: "r:\n- id: a\n  x: 2\n- id: b\n" + filters,
				Both: "r:\n- id: a\n  x: 2\n- id: c\n" + filters + "- id: b\n" + filters,
			},
		},
		"an edit of an item that has moved": {
			"yaml",
			Versions{"- id: a\n  x: 1\n", "- id: a\n  x: 2\n", "- id: b\n  x: 1\n- id: a\n  x: 1\n"},
			[]string{""},
			map[Choice]string{Mine: "- id: a\n  x: 2\n", Theirs: "- id: b\n  x: 1\n- id: a\n  x: 2\n"},
		},
		"an edit of an item that was replaced": {
			"yaml",
			Versions{"- id: a\n  x: 1\n", "- id: a\n  x: 2\n", "- id: b\n  x: 1\n"},
			[]string{"[0]"},
			map[Choice]string{Mine: "- id: a\n  x: 2\n", Theirs: "- id: b\n  x: 1\n"},
		},
		"an edit of a removed section": {
			"yaml",
			Versions{
				"orders:\n  enabled: true\n  timeout: 60\nbilling:\n  enabled: true\n  timeout: 30\n",
				"orders:\n  enabled: false\n  timeout: 60\nbilling:\n  enabled: true\n  timeout: 30\n",
				"billing:\n  enabled: true\n  timeout: 60\n",
			},
			[]string{"orders"},
			map[Choice]string{
				Mine:   "orders:\n  enabled: false\n  timeout: 60\nbilling:\n  enabled: true\n  timeout: 60\n",
				Theirs: "billing:\n  enabled: true\n  timeout: 60\n",
			},
		},
		"an addition to a removed section": {
			"yaml",
			Versions{
				"orders:\n  url: o\nlegacy:\n  url: l\n", "orders:\n  url: o\n",
				"orders:\n  url: o\nlegacy:\n  url: l\n  ro: true\n",
			},
			[]string{"legacy"},
			map[Choice]string{Mine: "orders:\n  url: o\n"},
		},
		"one of three lines": {
			"properties",
			Versions{"a=1\nb=1\nc=1\n", "a=2\nb=2\nc=1\n", "a=1\nb=3\nc=3\n"},
			[]string{"b"},
			map[Choice]string{Mine: "a=2\nb=2\nc=3\n", Theirs: "a=2\nb=3\nc=3\n"},
		},
		"one key at two places": {
			"properties",
			Versions{"a=1\nb=1\nc=1\n", "a=1\ntimeout=5\nb=1\nc=1\n", "a=1\nb=1\nc=1\ntimeout=9\n"},
			[]string{"timeout"},
			map[Choice]string{Mine: "a=1\ntimeout=5\nb=1\nc=1\n", Theirs: "a=1\ntimeout=9\nb=1\nc=1\n"},
		},
		"one key in two spellings": {
			"yaml",
			Versions{"a:\n  x: 1\nz: 1\n", "a:\n  x: 1\n  b: 1\nz: 2\n", "a:\n  x: 3\nz: 1\na.b: 2\n"},
			[]string{"a.b", "a.b"},
			map[Choice]string{Mine: "a:\n  x: 3\n  b: 1\nz: 2\n", Theirs: "a:\n  x: 3\nz: 2\na.b: 2\n"},
		},
		"a new alias of a changed anchor": {
			"yaml",
			Versions{"a: &d 1\n", "a: &d 2\n", "a: &d 1\nb: *d\n"},
			[]string{"b"},
			map[Choice]string{Theirs: "a: &d 2\nb: *d\n"},
		},
		"a new alias of a removed anchor": {
			"yaml",
			Versions{"a: &d 1\nz: 1\n", "z: 2\n", "a: &d 1\nz: 1\nb: *d\n"},
			[]string{"a", "b"},
			map[Choice]string{Mine: "z: 2\n", Theirs: "a: &d 1\nz: 2\nb: *d\n"},
		},
		"edits behind an edit of a removed item": {
			"yaml",
			Versions{
				"- id: a\n  t: 1\n- id: b\n  t: 1\n- id: c\n  t: 1\n", "- id: a\n  t: 2\n- id: b\n  t: 1\n- id: c\n  t: 3\n",
				"- id: b\n  t: 7\n- id: c\n  t: 1\n",
			},
			[]string{""},
			map[Choice]string{
				Mine: "- id: a\n  t: 2\n- id: b\n  t: 7\n- id: c\n  t: 3\n", Theirs: "- id: b\n  t: 7\n- id: c\n  t: 3\n",
			},
		},
		"an edit of a renumbered item": {
			"properties",
			Versions{"r[0].id=admin\n", "r[0].id=public\nr[1].id=admin\n", "r[0].id=admin\nr[0].f[0]=Auth\n"},
			[]string{"r"},
			map[Choice]string{Mine: "r[0].id=public\nr[1].id=admin\n"},
		},
		"the same at another place": {
			"properties",
			Versions{
				"r[0].id=admin\nz=1\n", "r[0].id=public\nr[1].id=admin\nz=1\n", "r[0].id=admin\nz=1\nr[0].f[0]=Auth\n",
			},
			[]string{"r", "r"},
			map[Choice]string{Mine: "r[0].id=public\nr[1].id=admin\nz=1\n"},
		},
		"an edit of swapped items with indexes in YAML": {
			"yaml",
			Versions{
				"r[0].id: a\nr[0].u: 1\nr[1].id: b\n", "r[0].id: b\nr[0].u: 1\nr[1].id: a\n",
				"r[0].id: a\nr[0].u: 5\nr[1].id: b\n",
			},
			[]string{"r"},
			map[Choice]string{Theirs: "r[0].id: a\nr[0].u: 5\nr[1].id: b\n"},
		},
		"edits of a reordered list": {
			"yaml",
			Versions{
				"- id: a\n  t: 1\n- id: b\n  t: 1\n", "- id: b\n  t: 2\n- id: a\n  t: 1\n",
				"- id: a\n  t: 3\n- id: b\n  t: 4\n",
			},
			[]string{""},
			map[Choice]string{Mine: "- id: b\n  t: 2\n- id: a\n  t: 3\n"},
		},
		"an item behind a removed one": {
			"properties",
			Versions{"h[0]=a\nh[1]=b\n", "h[0]=a\n", "h[0]=a\nh[1]=b\nh[2]=c\n"},
			[]string{"h"},
			map[Choice]string{Mine: "h[0]=a\n"},
		},
		"both append a table": {
			"toml",
			Versions{"[[r]]\nid = 1\n", "[[r]]\nid = 1\n[[r]]\nid = 2\n", "[[r]]\nid = 1\n[[r]]\nid = 3\n"},
			[]string{"r"},
			map[Choice]string{Both: "[[r]]\nid = 1\n[[r]]\nid = 3\n[[r]]\nid = 2\n"},
		},
		"neighbouring lines of a text": {
			"", Versions{"a\nb\n", "A\nb\n", "a\nB\n"}, []string{""}, map[Choice]string{Mine: "A\nb\n", Theirs: "a\nB\n"},
		},
		"both append to a text": {
			"", Versions{"a\n", "a\nb\n", "a\nc\n"}, []string{""}, map[Choice]string{Both: "a\nc\nb\n"},
		},
	} {
		found, err := Merge(t.Context(), x.format, x.Versions, nil)
		require.NoError(t, err, name)
		var keys []string
		for _, c := range found.Conflicts {
			keys = append(keys, c.Key)
		}
		require.Equal(t, x.keys, keys, name)
		for _, choice := range []Choice{Mine, Theirs, Both} {
			got, err := Merge(t.Context(), x.format, x.Versions, slices.Repeat([]Choice{choice}, len(keys)))
			if want, ok := x.want[choice]; ok {
				require.Equal(t, want, got.Content, "%s: %s", name, choice)
			} else if choice == Both {
				require.ErrorIs(t, err, ErrChoices, name)
			}
		}
	}
}

func TestMerge_SaysThatItCouldNotReadTheKeys(t *testing.T) {
	got, err := Merge(t.Context(), "yaml", Versions{
		"a: [\nb: 1\nc: 1\n", "a: {\nb: 1\nc: 1\n",
		"a: [\nb: 1\nc: 2\n",
	}, nil)
	require.NoError(t, err)
	require.Equal(t, Result{Content: "a: {\nb: 1\nc: 2\n", IsByLine: true}, got)
}

func FuzzMerge(f *testing.F) {
	f.Add("a:\n- b: 1\n  c: [1]\n", "a:\n  - b: 2\n---\nc: |\n  # x\n", "# c\na:\n-   b: 1\n- - 2\n")
	f.Add(`{"a":[1,{}]} // c`, `{"a":[2,{"b":1}]}`, "/* é */ {\"a\":[1 , 3]\n}")
	f.Add("a=1\n[t]\nb=1\n[[r]]\n", "a=2\\\n\n[[r]]\n[r.s]\n", "#---\na=3\n[t]\n")
	f.Fuzz(func(t *testing.T, base, mine, theirs string) {
		for _, format := range []string{"yaml", "json", "properties", "toml", ""} {
			found, err := Merge(t.Context(), format, Versions{base, mine, theirs}, nil)
			require.NoError(t, err)
			choices := slices.Repeat([]Choice{Theirs}, len(found.Conflicts))
			decided, err := Merge(t.Context(), format, Versions{base, mine, theirs}, choices)
			require.NoError(t, err)
			require.Equal(t, found.Conflicts, decided.Conflicts)
		}
	})
}
