package gate

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// entries is a set of lines of a list. The first word of each is its kind.
type entries map[string]bool

func (e entries) add(words ...string) { e[strings.Join(words, " ")] = true }

func (e entries) sorted() []string { return slices.Sorted(maps.Keys(e)) }

// readEntries returns the entries of a file, without comments.
func readEntries(tb testing.TB, path string) entries {
	tb.Helper()
	text, err := os.ReadFile(path)
	require.NoError(tb, err)
	out := make(entries)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			out.add(line)
		}
	}
	return out
}

// build is a source tree with its binary.
type build struct {
	program
	types     *packages
	described entries // the commands and flags in its help
	seen      entries // what a running cluster has shown
}

func newBuild(tb testing.TB, source, binary, module string) *build {
	tb.Helper()
	p := program{binary, tb.TempDir()}
	return &build{program: p, types: loadPackages(tb, source, module), described: p.commands(tb), seen: make(entries)}
}

// missing returns the entries that the build does not offer.
func (b *build) missing(tb testing.TB, want entries) (out []string) {
	tb.Helper()
	for _, entry := range want.sorted() {
		var kept bool
		switch kind, subject, _ := strings.Cut(entry, " "); kind {
		case "command":
			kept = b.described[entry] || b.hasCommand(tb, subject)
		case "flag":
			kept = b.described[entry] || b.hasFlag(tb, subject)
		case "key":
			kept = b.hasKey(tb, subject)
		case "variable":
			kept = b.seen[entry] || strings.Contains(subject, "=") && b.hasVariable(tb, subject)
		case "encodes":
			kept = b.types.encodes(subject)
		case "route", "json", "metric":
			kept = b.seen[entry]
		default:
			tb.Fatalf("the entry %q has an unknown kind: see doc.go", entry)
		}
		if !kept {
			out = append(out, entry)
		}
	}
	return out
}
