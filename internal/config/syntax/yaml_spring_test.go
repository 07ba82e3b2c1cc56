package syntax

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The head of the file says how Spring Boot's results were recorded.
func TestCheck_YAML_AgreesWithSpringBoot(t *testing.T) {
	table, err := os.ReadFile("testdata/spring.txt")
	require.NoError(t, err)
	var count int
	for line := range strings.Lines(string(table)) {
		if line == "\n" || line[0] == '#' {
			continue
		}
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		spring, want, hasReason := fields[0], fields[1], len(fields) > 3
		text, err := strconv.Unquote(fields[2])
		require.NoError(t, err, line)
		got, fault := "ok", Check("yaml", text)
		if fault != nil {
			got = map[bool]string{true: "warning", false: "error"}[fault.Warning]
		}
		require.Equal(t, want, got, "%s%v", line, fault)
		require.False(t, spring == "loads" && got == "error", "refused, though Spring Boot loads it: %s", line)
		require.Equal(t, (spring == "loads") != (got == "ok"), hasReason, "a difference, and nothing else, has a reason: %s", line)
		count++
	}
	require.Greater(t, count, 400)
}

func TestCheck_YAMLThatOnlySpringRefuses_WarnsWithPlaceAndFix(t *testing.T) {
	for _, c := range []struct{ text, place, fix string }{
		{"a: 1\n---\nb: !Passw0rd\n", "3:4", "!Passw0rd is an unknown tag; put the value in quotes"},
		{"a: [\"?\", http://名/a?b=1]\n", "1:10", "put it in quotes"},
		{"a: @x@\n", "1:4", "cannot start with @; put it in quotes"},
		{"a: [名字, ${x}]\n", "1:10", "${...} cannot stand inside [ ] or { }; put the value in quotes"},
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
