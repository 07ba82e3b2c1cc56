package lifecycle

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

var update = flag.Bool("update", false, "rewrite the results in testdata")

// TestScenarios runs the files in testdata, whose README.md describes them.
func TestScenarios(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			want, err := os.ReadFile(file)
			require.NoError(t, err)
			got := runScenario(t, string(want))
			if *update {
				require.NoError(t, os.WriteFile(file, []byte(got), 0o600))
				return
			}
			require.Equal(t, string(want), got)
		})
	}
}

// runScenario returns the text of a scenario with the results that the package gives.
func runScenario(t *testing.T, text string) string {
	t.Helper()
	a := &address{t: t}
	var blocks []string
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		script, _, hasResult := strings.Cut(block, "----")
		for line := range strings.Lines(script) {
			if !strings.HasPrefix(line, "#") {
				a.run(parseCommand(t, line))
			}
		}
		if hasResult {
			block = script + "----\n" + a.result()
		}
		blocks = append(blocks, block)
	}
	return strings.Join(blocks, "\n\n") + "\n"
}

// command is a line such as "register grpc1@a at=5 delayed".
type command struct {
	verb  string
	entry string
	times map[string]naming.Stamp
	words []string
}

func parseCommand(t *testing.T, line string) command {
	t.Helper()
	fields := strings.Fields(line)
	c := command{verb: fields[0], times: make(map[string]naming.Stamp)}
	for _, field := range fields[1:] {
		key, value, isTime := strings.Cut(field, "=")
		switch {
		case isTime:
			require.Contains(t, []string{"at", "opened", "return-by"}, key, line)
			second, err := strconv.Atoi(value)
			require.NoError(t, err, line)
			c.times[key] = at(second)
		case strings.Contains(field, "@"):
			c.entry = field
		default:
			require.Contains(t, append(livenessNames(), "delayed", "expired"), field, line)
			c.words = append(c.words, field)
		}
	}
	return c
}

func livenessNames() []string {
	return []string{
		Attached: "attached", Orphan: "orphan", Leaving: "leaving", Unconfirmed: "unconfirmed", Ended: "ended",
	}
}

// result returns what has been decided since its last call, and a table of the entries.
func (a *address) result() string {
	var b strings.Builder
	for _, decision := range a.decisions {
		fmt.Fprintln(&b, decision)
	}
	a.decisions = nil
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "ENTRY\tLIVENESS\tLIST\tTIME\tHEARD\tSINCE\tENDS\tBORN\tLEFT\tRESTARTED\tRESPONSE")
	for n := range a.all {
		e := &a.all[n]
		row := []string{nameOf(e), livenessOf(e), listingOf(e)}
		for _, s := range []naming.Stamp{e.Time, e.Heard, e.Since, e.Ends, e.Life.Born, e.Life.Left, e.Life.Restarted} {
			row = append(row, formatStamp(s))
		}
		_, _ = fmt.Fprintln(w, strings.Join(append(row, a.responseOf(e)), "\t"))
	}
	require.NoError(a.t, w.Flush())
	return strings.TrimSuffix(b.String(), "\n")
}

func livenessOf(e *Entry) string {
	name := livenessNames()[e.Liveness]
	if e.Adopted {
		name += ",adopted"
	}
	if e.Expired {
		name += ",expired"
	}
	return name
}

func listingOf(e *Entry) string {
	switch {
	case e.Listed:
		return "listed"
	case e.Covered:
		return "covered"
	case slices.Contains([]Liveness{Unconfirmed, Ended}, e.Liveness):
		return "-"
	}
	return "hidden"
}

func (a *address) responseOf(e *Entry) string {
	if e.Liveness == Ended && Redundant(e, a.all) {
		return "forget"
	}
	if isTombstone(e) {
		return "-"
	}
	names := []string{Keep: "keep", Ask: "ask", Refresh: "refresh", Withdraw: "withdraw"}
	return names[Respond(e, a.client(nameOf(e)).lastHeartbeat, a.all)]
}

// formatStamp returns the second of a stamp, followed by + or - if the stamp is just after or before it.
func formatStamp(s naming.Stamp) string {
	if s == 0 {
		return "-"
	}
	second := at(1) - at(0)
	nearest := int((s - at(0) + second/2) / second)
	return strconv.Itoa(nearest) + map[int]string{-1: "-", 1: "+"}[cmp.Compare(s, at(nearest))]
}
