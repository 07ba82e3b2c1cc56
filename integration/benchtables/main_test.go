//go:build linux

package main

import (
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const root = "../.."

func TestPages_HaveTheSavedResults(t *testing.T) {
	for _, p := range pages() {
		r, err := load(filepath.Join(root, p.results))
		require.NoError(t, err)
		text, err := os.ReadFile(filepath.Join(root, p.path))
		require.NoError(t, err)
		filled, err := p.fill(string(text), r)
		require.NoError(t, err)
		require.Equal(t, filled, string(text), "%s differs from %s: run `go run -C integration ./benchtables -root ..`", p.path, p.results)
	}
}

func TestResults_AreOfACompleteRun(t *testing.T) {
	for file, measurements := range map[string][]measurement{resultsFile: plan(), overloadFile: overloadPlan()} {
		r, err := load(filepath.Join(root, file))
		require.NoError(t, err)
		for _, m := range measurements {
			for _, f := range m.figures {
				require.Len(t, r.Values[f.label][rollcall], r.runs(m, rollcall), f.label)
			}
		}
	}
}

func TestFill_RefusesAPartWithoutItsEnd(t *testing.T) {
	p := page{"page.md", "", map[string]func(*results) string{"a": func(*results) string { return "new\n" }}}
	filled, err := p.fill("before\n<!-- benchtables: a -->\nold\n<!-- end -->\nafter\n", nil)
	require.NoError(t, err)
	require.Equal(t, "before\n<!-- benchtables: a -->\n\nnew\n\n<!-- end -->\nafter\n", filled)
	for _, text := range []string{"", "<!-- benchtables: a -->", "<!-- benchtables: a --> prose <!-- benchtables: b --> <!-- end -->"} {
		_, err := p.fill(text, nil)
		require.ErrorContains(t, err, "page.md lacks the lines", text)
	}
}

func TestGrid_ShowsOnlyMediansOfAllRuns(t *testing.T) {
	m := measurement{name: "load", single: true, figures: []figure{{"cpu", cpuTime}, {"rate", perSecond}, {"lost", count}}}
	r := &results{Runs: 3, Values: make(map[string]map[string][]float64)}
	for _, run := range [][]float64{{50, 10_000, 0}, {12.5, 40_000, 0}, {40.6, 12_345, 0}} {
		r.add(m, &server{name: rollcall, program: "rollcall"}, run)
		r.add(m, &server{name: nacosTuned, program: "java"}, nil)
	}
	for _, run := range [][]float64{{0, 2, 2901}, {0, math.NaN(), 2901}, {0, 3, 7}} {
		r.add(m, &server{name: nacos}, run) // known by its address, so without CPU time
	}
	require.Equal(t, `| | Rollcall | Nacos |
|---|--:|--:|
| cpu | 41 µs | – |
| rate | 12,300 | – |
| lost | 0 | 2,901 |
`, fullGrid(r, []row{{m.figures[0], m}, {m.figures[1], m}, {m.figures[2], m}}))
	require.Contains(t, build(r, []measurement{m}), `did not finish: "load" at Nacos; "load" at Nacos, tuned.`)
}

func TestKeep_AddsTheOtherPeersWithTheirDate(t *testing.T) {
	const label = "private memory without instances"
	earlier := &results{
		Date: "2027-01-05", Versions: map[string]string{rollcall: "1", rnacos: "1", nacos: "2.5.1"},
		Values: map[string]map[string][]float64{label: {rollcall: {1}, rnacos: {2}, nacos: {3}}},
	}
	r := &results{
		Versions: map[string]string{rollcall: "2", rnacos: "2"},
		Values:   map[string]map[string][]float64{label: {rollcall: {4}, rnacos: {8}}},
	}
	r.keep(earlier)
	require.Equal(t, map[string][]float64{rollcall: {4}, rnacos: {8}, nacos: {3}}, r.Values[label])
	require.Contains(t, build(r, nil), "Rollcall 2, r-nacos 2, Nacos 2.5.1 (measured on 2027-01-05)")
	require.Equal(t, []ratio{{label, map[string]float64{rnacos: 0.5}}}, ratios(r))
}

func TestRatios_AreOfCostsOnly(t *testing.T) {
	r := &results{Values: map[string]map[string][]float64{
		"configuration publication: CPU time":   {rollcall: {900, 800, 700}, unchecked: {200}, rnacos: {400}, nacos: {}},
		"configuration publication: per second": {rollcall: {1}, rnacos: {2}},
		"private memory without instances":      {rollcall: {1}},
		"node paused: living instances lost":    {rollcall: {0}, rnacos: {2}},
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
