package manual

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const correctedFile = "testdata/corrected.txt"

// TestGate runs the manual of the last release, and compares exit codes.
func TestGate(t *testing.T) {
	t.Parallel()
	if os.Getenv("ROLLCALL_TEST_GATE") != "gate" {
		t.Skip("SKIP: make gate runs this test")
	}
	binary := os.Getenv("ROLLCALL_BINARY")
	require.FileExists(t, binary, "ROLLCALL_BINARY")
	source, released := integration.BuildRevision(t, integration.LastRelease)
	programs := map[string]string{"binary": binary, "client": splitProgram(t, binary, released)}

	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	present, scripts := pages(t, root), make(map[script][]step)
	for name, path := range pages(t, source) {
		steps := readSteps(t, path)
		for n := range steps {
			steps[n].command = withoutMistakes(steps[n].command)
		}
		var rewritten []step
		if now := present[successor(name)]; now != "" {
			rewritten = readSteps(t, now)
		}
		for setup := range programs {
			scripts[script{setup, name}] = exitCodesOnly(steps, rewritten)
		}
	}
	scripts[script{"binary", "pipelines.md"}] = readSteps(t, "testdata/pipelines.md")
	list, err := os.ReadFile(correctedFile)
	require.NoError(t, err)
	require.NoError(t, correct(scripts, string(list)), correctedFile)

	for s, steps := range scripts {
		t.Run(s.setup+"/"+s.page, func(t *testing.T) {
			t.Parallel()
			defer func() {
				if t.Failed() {
					t.Logf("the page is that of %s; %s lists exit codes that have changed on purpose", integration.LastRelease, correctedFile)
				}
			}()
			sh := startPage(t, programs[s.setup], source, s.page)
			for _, step := range steps {
				sh.do(t, step)
			}
		})
	}
}

// successor returns the present name of a page of the last release. Empty its table after a release.
func successor(released string) string {
	return cmp.Or(map[string]string{"behavior.md": "instances.md"}[released], released)
}

// withoutMistakes corrects a command of the last release that fails by chance, with any server. Empty its list after a release.
func withoutMistakes(command string) string {
	return strings.NewReplacer().Replace(command)
}

// script is a page in one of the setups of the package comment.
type script struct{ setup, page string }

// splitProgram returns a program that is one binary for command server, and another one for all other commands.
// Both keep the name rollcall, by which pages find their processes.
func splitProgram(t *testing.T, server, client string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rollcall")
	text := fmt.Sprintf(`#!/bin/bash
[ "$1" != server ] || exec -a rollcall %q "$@"
exec -a rollcall %q "$@"
`, server, client)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o700))
	return path
}

// exitCodesOnly returns the steps without comparisons of output. Later steps depend on the output that a step waits
// for, so such a step still waits: for the released output, or for that of the same command on the rewritten page.
// The first lines of a background command may have grown at their ends, and a repeated command may print a problem first.
func exitCodesOnly(released, rewritten []step) []step {
	out := slices.Clone(released)
	for n, s := range out {
		out[n].compare = s.compare && s.mode != ""
		switch s.mode {
		case "background":
			out[n].alternatives = [][]string{strings.Split(strings.Join(s.output, "…\n")+"…", "\n")}
		case "eventually":
			out[n].alternatives = [][]string{slices.Concat([]string{"warning …", "…"}, s.output)}
		}
		for _, other := range rewritten {
			known := slices.ContainsFunc(released, func(r step) bool { return slices.Equal(r.output, other.output) })
			if out[n].compare && other.compare && other.command == s.command && !known {
				out[n].alternatives = append(out[n].alternatives, other.output)
			}
		}
	}
	return out
}

var correction = regexp.MustCompile(`^([a-z,]+) (\S+\.md):(\d+) exits with (\d+): \S`)

// correct applies a list of corrected exit codes to the scripts. An entry that changes nothing is an error.
// An entry whose command has the released code again fails its page.
func correct(scripts map[script][]step, list string) error {
	for entry := range strings.Lines(list) {
		if entry = strings.TrimSpace(entry); entry == "" || entry[0] == '#' {
			continue
		}
		m := correction.FindStringSubmatch(entry)
		if m == nil {
			return fmt.Errorf("entry is %q: it must be SETUPS PAGE:LINE exits with CODE: REASON", entry)
		}
		status, err := strconv.Atoi(m[4])
		if err != nil {
			return err
		}
		for setup := range strings.SplitSeq(m[1], ",") {
			steps := scripts[script{setup, m[2]}]
			n := slices.IndexFunc(steps, func(s step) bool { return strconv.Itoa(s.line) == m[3] })
			if n < 0 || steps[n].status == status {
				return fmt.Errorf("entry %q is stale: setup %s has no command with another exit code on that line: remove it", entry, setup)
			}
			steps[n].status, steps[n].compare = status, false
		}
	}
	return nil
}

func TestCorrect(t *testing.T) {
	t.Parallel()
	scripts := map[script][]step{{"binary", "a.md"}: {{line: 3}, {line: 4}}, {"client", "a.md"}: {{line: 3}, {line: 4}}}
	want := maps.Clone(scripts)
	want[script{"binary", "a.md"}] = []step{{line: 3, status: 1}, {line: 4, status: 2}}
	want[script{"client", "a.md"}] = []step{{line: 3}, {line: 4, status: 2}}
	require.NoError(t, correct(scripts, "# a comment\n\nbinary a.md:3 exits with 1: why\nbinary,client a.md:4 exits with 2: why\n"))
	require.Equal(t, want, scripts)
	for entry, message := range map[string]string{
		"client a.md:3 exits with 0: the same code": "stale",
		"client a.md:5 exits with 1: no command":    "stale",
		"client b.md:3 exits with 1: no page":       "stale",
		"server a.md:3 exits with 1: no setup":      "stale",
		"client a.md:3 exits with 1:":               "REASON",
	} {
		require.ErrorContains(t, correct(scripts, entry), message)
	}
}

func TestExitCodesOnly_KeepsWaits(t *testing.T) {
	t.Parallel()
	shows := func(command, mode, output string) step {
		return step{command: command, mode: mode, compare: true, output: []string{output}}
	}
	got := exitCodesOnly(
		[]step{shows("a", "", "before"), shows("a", "eventually", "after")},
		[]step{shows("a", "", "before"), shows("a", "eventually", "afterwards"), shows("b", "", "other")})
	require.True(t, got[0].accepts("anything"))
	for output, want := range map[string]bool{"after": true, "afterwards": true, "before": false, "other": false} {
		require.Equal(t, want, got[1].accepts(output), output)
	}
	background := exitCodesOnly([]step{shows("a", "background", "copied 1")}, nil)[0]
	require.True(t, background.accepts("copied 1 to shop"))
	require.False(t, background.accepts(""))
}
