package syntax

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// flattenCases has the properties as key=value, separated by |.
func flattenCases() []struct{ name, format, content, want string } {
	return []struct{ name, format, content, want string }{
		{"nested", "yaml", "a:\n  b:\n  - c: 1\n  - [x, y]\nd.e: f # note", "a.b[0].c=1|a.b[1][0]=x|a.b[1][1]=y|d.e=f"},
		{"empty values", "yaml", "a:\nb: ~\nc: []\nd: {}\ne: 'null'", "a=|b=|c=|d=|e=null"},
		{"scalars", "yaml", "a: yes\nb: 'yes'\nc: 0x10\nd: |\n  x\n  y\n", "a=true|b=yes|c=16|d=x\ny\n"},
		{"keys in brackets", "yaml", "a: {404: x, '[/b]': y, '5': z}", "a[404]=x|a[/b]=y|a.5=z"},
		{"duplicates", "yaml", "a: {x: 1}\na: {y: 2}\na.y: 3", "a.y=3"},
		{"aliases", "yaml", "a: &v [1]\nb: *v", "a[0]=1|b[0]=1"},
		{"merges", "yaml", "a: &a {x: 1, m: {p: 1}}\nb: &b {x: 2, y: 2}\nc: {m: {q: 3}, <<: [*a, *b], '<<': 4}", "a.x=1|a.m.p=1|b.x=2|b.y=2|c.y=2|c.x=1|c.m.q=3|c.<<=4"},
		{"documents", "yaml", "a: 1\nb: 1\n---\n---\na: 2\n---\nb: 3\nspring.profiles: [x, y]", "a=2|b=1|(x,y) b=3|(x,y) spring.profiles[0]=x|(x,y) spring.profiles[1]=y"},
		{"only comments", "yaml", "\uFEFF# a\r\n", ""},
		{"nested", "json", `{"a":{"b":[{"c":1.50},null,true]},"1":"\u4e2d\/","e":{},"<<":"yes"}`, "a.b[0].c=1.50|a.b[1]=|a.b[2]=true|1=中/|e=|<<=yes"},
		{"duplicates", "json", `{"a":{"x":1},"a":{"y":2}}`, "a.y=2"},
		{"comments", "json", "// c\n{\"a\": /* \"b\": 2 */ \"http://h\" // c\n}", "a=http://h"},
		{"list", "json", `[{"a":1}]`, "[0].a=1"},
		{"separators", "properties", "a=1\r\n b : 2 \rc 3\nd\ne==5\n# x\n! y\\\n=6", "a=1|b=2 |c=3|d=|e==5|=6"},
		{"escapes", "properties", `a\ b\=c=\t\\u\u4e2d\uD83D\uDE00\q\uD83D`, "a b=c=\t\\u中😀q\uFFFD"},
		{"continuations", "properties", "a=1,\\\n  #2\\\n\nb=\\\\\nc\\\n d=\\u00\\\n 41\\", `a=1,#2|b=\|cd=A`},
		{"duplicates", "properties", "a=1\nb=2\na=3", "a=3|b=2"},
		{"documents", "properties", "a=1\n#---\nspring.config.activate.on-profile=x\na=2", "a=1|(x) spring.config.activate.on-profile=x|(x) a=2"},
	}
}

func TestFlatten_NamesKeysAsSpringBoot(t *testing.T) {
	for _, c := range flattenCases() {
		t.Run(c.format+" "+c.name, func(t *testing.T) {
			properties, err := Flatten(t.Context(), c.format, c.content)
			require.NoError(t, err)
			got := make([]string, len(properties))
			for n, p := range properties {
				got[n] = p.Key + "=" + p.Value
			}
			require.Equal(t, c.want, strings.Join(got, "|"))
		})
	}
}

func TestFlatten_UnreadableContent_Fails(t *testing.T) {
	for format, contents := range map[string][]string{
		"yaml":       {"a: [", "a=1", "a: *b", "a: {<<: 1}", "? [a]\n: 1", "a: 1\n---\n]"},
		"json":       {"{", `{"a"}`, `{"a":}`, `{"a":1,}`, `{1:2}`, "[1}", "{} {}", "1", "]"},
		"properties": {`a=\u12`},
	} {
		for _, content := range contents {
			_, err := Flatten(t.Context(), format, content)
			require.ErrorIs(t, err, ErrUnparsable, content)
		}
	}
	_, err := Flatten(t.Context(), "xml", "<a/>")
	require.ErrorIs(t, err, ErrNoKeys)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = Flatten(ctx, "yaml", "a: 1")
	require.ErrorIs(t, err, context.Canceled)
}

func TestFlatten_CostlyContent_AllocatesLittle(t *testing.T) {
	bomb := func(first, next string) string {
		var text strings.Builder
		text.WriteString("a0: &a0 " + first + "\n")
		for n := 1; n < 30; n++ {
			fmt.Fprintf(&text, "a%d: &a%[1]d "+next+"\n", n, strings.Repeat(fmt.Sprintf("*a%d,", n-1), 9))
		}
		return text.String()
	}
	const size, small, large = 2 << 20, 2 << 20, 32 << 20
	for name, c := range map[string]struct {
		format, content string
		most            uint64
	}{
		"aliases":          {"yaml", bomb("[x]", "[%[2]s]"), small},
		"merges":           {"yaml", bomb("{}", "{<<: [%[2]s]}"), small},
		"alias cycle":      {"yaml", "a: &a [*a]", small},
		"merge cycle":      {"yaml", "a: &a {<<: *a}", small},
		"padded aliases":   {"yaml", bomb("[x]", "[%[2]s]") + strings.Repeat("\n", size), large},
		"long list":        {"yaml", "[" + strings.Repeat("1,", size/2) + "]", small},
		"long key":         {"json", `{"` + strings.Repeat("k", size/2) + `":[` + strings.Repeat("1,", 9999) + "1]}", large},
		"long JSON list":   {"json", "[" + strings.Repeat("1,", size/2) + "1]", large},
		"deep":             {"json", strings.Repeat("[", size), small},
		"many lines":       {"properties", strings.Repeat("a\n", size/2), large},
		"long profile":     {"properties", "spring.profiles=" + strings.Repeat("p", size/2) + strings.Repeat("\na", 9999), large},
		"many YAML blocks": {"yaml", strings.Repeat("---\n", size/4), small},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Flatten(t.Context(), c.format, c.content)
		runtime.ReadMemStats(&after)
		require.ErrorIs(t, err, ErrTooLarge, name)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, c.most, name)
	}
}

func FuzzFlatten(f *testing.F) {
	for _, c := range flattenCases() {
		f.Add(c.content)
	}
	f.Fuzz(func(t *testing.T, content string) {
		for _, format := range []string{"yaml", "json", "properties"} {
			properties, err := Flatten(t.Context(), format, content)
			if err != nil {
				require.Contains(t, []error{ErrUnparsable, ErrTooLarge}, err)
			}
			seen, bytes := map[string]bool{}, 0
			for _, p := range properties {
				require.False(t, seen[p.Key], "%s has %q twice", format, p.Key)
				require.True(t, utf8.ValidString(p.Key+p.Value), "%s: %q", format, p)
				seen[p.Key], bytes = true, bytes+len(p.Key)+len(p.Value)
			}
			require.LessOrEqual(t, bytes, minBudget+budgetPerByte*len(content))
		}
	})
}
