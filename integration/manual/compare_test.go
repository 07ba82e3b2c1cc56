package manual

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// volatile matches what differs from run to run: dates and times, connection ids, and durations.
var volatile = regexp.MustCompile(`\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?|\b\d\d:\d\d:\d\d(\.\d+)?` +
	`|\b\d{13}_[\d.]+_\d+|\b\d+ ms\b|\b(\d+(\.\d+)?(ms|µs|s|m|h))+\b`)

// normal returns the lines that are not empty, with single blanks and without volatile values.
func normal(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.Join(strings.Fields(volatile.ReplaceAllString(line, "~")), " "); line != "" {
			lines = append(lines, line+"\n")
		}
	}
	return lines
}

// matches reports whether a command has printed the lines of a page.
func matches(want []string, got string) bool {
	var pattern strings.Builder
	for _, line := range normal(strings.Join(want, "\n")) {
		if line == "…\n" {
			pattern.WriteString(`(.*\n)*`)
		} else {
			pattern.WriteString(strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"))
		}
	}
	return regexp.MustCompile("^" + pattern.String() + "$").MatchString(strings.Join(normal(got), ""))
}

func TestMatches(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		want, got string
		equal     bool
	}{
		{"a   b\n\nc", "a b\nc\n", true},
		{"after 28ms at 2026-01-02 10:00:00", "after 1m2.5s at 2027-03-04 11:12:13", true},
		{"a … c\n…\nz", "a b b c\nx\ny\nz", true},
		{"took 0 ms", "took 12 ms", true},
		{"", "", true},
		{"", "a", false},
		{"a", "a\nb", false},
		{"a …", "a b\nc", false},
		{"1 of 2", "2 of 2", false},
		{"a.c", "abc", false},
	} {
		require.Equal(t, c.equal, matches(strings.Split(c.want, "\n"), c.got), c)
	}
}
