package syntax

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The head of spring_yaml.txt says how the results of Spring were recorded.
func TestCheck_AgreesWithSpring(t *testing.T) {
	for format, rows := range map[string]int{"yaml": 490, "json": 60, "properties": 5, "xml": 5} {
		table, err := os.ReadFile("testdata/spring_" + format + ".txt")
		require.NoError(t, err)
		var count int
		for line := range strings.Lines(string(table)) {
			if line == "\n" || line[0] == '#' {
				continue
			}
			count++
			t.Run(format, func(t *testing.T) { checkRow(t, format, strings.TrimSuffix(line, "\n")) })
		}
		require.Greater(t, count, rows)
	}
}

func checkRow(t *testing.T, format, row string) {
	t.Helper()
	fields := strings.Split(row, "\t")
	spring := fields[:2]
	want := fields[2]
	hasReason := len(fields) > 4
	text, err := strconv.Unquote(fields[3])
	require.NoError(t, err, row)
	got := "ok"
	fault := Check(format, text)
	if fault != nil {
		got = map[bool]string{true: "warning", false: "error"}[fault.Warning]
	}
	require.Equal(t, want, got, "%s: %v", row, fault)
	if slices.Contains(spring, "loads") && got == "error" {
		require.Equal(t, "json", format, "refused, though Spring loads it: %s", row)
		require.Contains(t, fault.Message, "after top-level value", "refused, though Spring loads it: %s", row)
	}
	differs := slices.Contains(spring, "throws") == (got == "ok")
	require.Equal(t, differs, hasReason, "a difference, and nothing else, has a reason: %s", row)
}

func TestCheck_YAMLThatOnlySpringRefuses_WarnsWithPlaceAndFix(t *testing.T) {
	for _, c := range []struct{ text, place, fix string }{
		{"a: 1\n---\nb: !Passw0rd\n", "3:4", "!Passw0rd is an unknown tag; put the value in quotes"},
		{"a: [\"?\", http://名/a?b=1]\n", "1:10", "put it in quotes"},
		{"a: @x@\n", "1:4", "cannot start with @; put it in quotes"},
		{"a: [名字, ${x}]\n", "1:10", "${...} cannot stand inside [ ] or { }; put the value in quotes"},
		{"名: &名 {a:[\"x\\/\"]}\n", "1:13", "write / without a backslash"},
		{"名: &名 {a:[\n\"b\"#c\n,[!x 1]]}\n", "3:3", "!x is an unknown tag"},
		{"a: [1,\t2]\n", "1:7", "use spaces"},
		{"a: 1\n...\nb: 2\n", "3:1", "---"},
		{"on: 1\nyes: 2\n", "2:1", "line 1; rename it"},
	} {
		for _, form := range savedForms(c.text) {
			warning := Check("yaml", form)
			require.NotNil(t, warning, "%q", form)
			require.True(t, warning.Warning)
			require.Equal(t, c.place, fmt.Sprintf("%d:%d", warning.Line, warning.Column), warning.Message)
			require.Contains(t, warning.Message, c.fix)
		}
	}
}
