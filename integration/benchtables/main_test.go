//go:build linux

package main

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const root = "../.."

func TestPages_HaveTheSavedResults(t *testing.T) {
	r, err := load(filepath.Join(root, resultsFile))
	require.NoError(t, err)
	for _, p := range pages() {
		text, err := os.ReadFile(filepath.Join(root, p.path))
		require.NoError(t, err)
		filled, err := p.fill(string(text), r)
		require.NoError(t, err)
		require.Equal(t, filled, string(text), "%s differs from %s: run `go run -C integration ./benchtables -root ..`", p.path, resultsFile)
	}
	for _, m := range plan() {
		for _, f := range m.figures {
			require.Len(t, r.Values[f.label][rollcall], r.Runs, f.label)
		}
	}
}

func TestFill_RefusesAPartWithoutItsEnd(t *testing.T) {
	p := page{"page.md", map[string]func(*results) string{"a": func(*results) string { return "new\n" }}}
	filled, err := p.fill("before\n<!-- benchtables: a -->\nold\n<!-- end -->\nafter\n", nil)
	require.NoError(t, err)
	require.Equal(t, "before\n<!-- benchtables: a -->\n\nnew\n\n<!-- end -->\nafter\n", filled)
	for _, text := range []string{"", "<!-- benchtables: a -->", "<!-- benchtables: a --> prose <!-- benchtables: b --> <!-- end -->"} {
		_, err := p.fill(text, nil)
		require.ErrorContains(t, err, "page.md lacks the lines", text)
	}
}

func TestGrid_ShowsMediansAndFailedRuns(t *testing.T) {
	m := measurement{figures: []figure{{"cpu", "µs", cpuPerCall}, {"rate", "", rate}}}
	r := &results{Runs: 3, Values: make(map[string]map[string][]float64)}
	for _, calls := range []float64{10_000, 40_000, 12_345} {
		r.add(m, &server{name: rollcall, program: "rollcall"}, &result{Calls: calls, Rate: calls, Seconds: 1, CPU: 0.5})
		r.add(m, &server{name: nacosNoDelay, program: "java"}, nil)
	}
	for _, run := range []*result{{Calls: 2, Rate: 2}, nil, {Calls: 3, Rate: 3}} {
		r.add(m, &server{name: nacos}, run) // known by its address, so without CPU time
	}
	require.Equal(t, `| | Rollcall | Nacos | Nacos, push delay 0 |
|---|--:|--:|--:|
| cpu | 41 µs | – | (3 of 3 runs failed) |
| rate | 12,300 | 2.5 (1 of 3 runs failed) | (3 of 3 runs failed) |
`, grid(r, m.figures, english, nil))
}

func TestRatios_AreOfCostsOnly(t *testing.T) {
	r := &results{Values: map[string]map[string][]float64{
		"configuration publication: CPU time":   {rollcall: {900, 800, 700}, unchecked: {200}, rnacos: {400}, nacos: {}},
		"configuration publication: per second": {rollcall: {1}, rnacos: {2}},
		"memory with 1 instance":                {rollcall: {1}},
	}}
	require.Equal(t, []ratio{
		{"configuration publication: CPU time", map[string]float64{rnacos: 2}},
		{"configuration publication: CPU time, syntax check off", map[string]float64{rnacos: 0.5}},
	}, ratios(r))

	path := filepath.Join(t.TempDir(), "ratios.svg")
	require.NoError(t, writePicture(path, r))
	drawn, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(drawn), "syntax check off")
	require.NoError(t, writePicture(path, new(results)))
	require.NoFileExists(t, path)
}

func TestServers_AreFilesOrAddresses(t *testing.T) {
	jar := filepath.Join(t.TempDir(), "nacos-server.jar")
	require.NoError(t, os.WriteFile(jar, nil, 0o600))
	all, err := servers(options{rollcall: "rollcall", nacos: jar, rnacos: "127.0.0.1:7000"})
	require.NoError(t, err)
	programs := make(map[string]string)
	for _, s := range all {
		programs[s.name] = s.program
	}
	require.Equal(t, map[string]string{rollcall: "rollcall", unchecked: "rollcall", rnacos: "", nacos: "java", nacosNoDelay: "java"}, programs)
	require.Len(t, measurement{fresh: true}.participants(all), 2, "a running server cannot be started again")
	require.Len(t, measurement{variant: nacosNoDelay}.participants(all), 4)

	for _, given := range []string{"rnacoss", t.TempDir(), "127.0.0.1", "http://127.0.0.1:8848/nacos"} {
		_, err := servers(options{rnacos: given})
		require.ErrorContains(t, err, "it must be a file that exists, or host:port", given)
	}
}

func TestInTurns_OutlastsFailedCallsOfAPeerOnly(t *testing.T) {
	failing := filepath.Join(t.TempDir(), "rollcall")
	require.NoError(t, os.WriteFile(failing, []byte("#!/bin/sh\necho 7 calls failed >&2; exit 1\n"), 0o700))
	b := bench{binary: failing, results: &results{Runs: 2, Values: make(map[string]map[string][]float64)}, progress: io.Discard}
	m := measurement{args: "query", figures: []figure{{"rate", "", rate}}}
	require.NoError(t, b.inTurns(t.Context(), m, []*server{{name: rnacos}}))
	require.Equal(t, "(2 of 2 runs failed)", cell(b.results.Values["rate"][rnacos], "", 2, english))
	require.ErrorContains(t, b.inTurns(t.Context(), m, []*server{{name: rollcall}}), "query at Rollcall: exit status 1: 7 calls failed")

	dead := &server{name: rnacos, exited: make(chan struct{})}
	close(dead.exited)
	require.ErrorIs(t, b.inTurns(t.Context(), m, []*server{dead}), errExited)
}
