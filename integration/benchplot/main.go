// Command benchplot draws how the cost of an operation changes as a node holds more.
//
//	benchplot -json FILE < OUTPUT    keeps the results of BenchmarkGrowth
//	benchplot -svg FILE < JSON       draws what was kept
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rollcall/integration/internal/chart"
)

// result is one line of a benchmark: the dimension that grew, its size, and the cost of one operation.
type result struct {
	Growing   string             `json:"growing"`
	Size      float64            `json:"size"`
	Operation string             `json:"operation"`
	Costs     map[string]float64 `json:"costs"` // by unit
}

func main() {
	toJSON := flag.String("json", "", "file for the results, read as go test prints them")
	toSVG := flag.String("svg", "", "file for the drawing, of results read as JSON")
	flag.Parse()
	if err := run(*toJSON, *toSVG, os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, "benchplot:", err)
		os.Exit(1)
	}
}

func run(toJSON, toSVG string, in io.Reader) error {
	switch {
	case (toJSON == "") == (toSVG == ""):
		return errors.New("give one of -json FILE and -svg FILE")
	case toJSON != "":
		results, err := read(in)
		if err != nil {
			return err
		}
		b, err := json.MarshalIndent(results, "", "  ")
		if err != nil {
			return err
		}
		return os.WriteFile(toJSON, append(b, '\n'), 0o644)
	}
	var results []result
	if err := json.NewDecoder(in).Decode(&results); err != nil {
		return fmt.Errorf("read results: %w", err)
	}
	f, err := os.Create(toSVG)
	if err != nil {
		return err
	}
	return errors.Join(write(f, results), f.Close())
}

var line = regexp.MustCompile(`^BenchmarkGrowth/(\w+)=(\d+)/(\w+)(?:-\d+)?\s+\d+\s+(.*)$`)

// read reads the output of go test -bench. Of a benchmark that ran several times it
// keeps the median of each cost.
func read(in io.Reader) ([]result, error) {
	var results []result
	runs := make(map[string][]map[string]float64)
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		m := line.FindStringSubmatch(lines.Text())
		if m == nil {
			continue
		}
		size, err := strconv.ParseFloat(m[2], 64)
		if err != nil {
			return nil, err
		}
		costs := make(map[string]float64)
		words := strings.Fields(m[4])
		for n := 0; n+1 < len(words); n += 2 {
			if costs[words[n+1]], err = strconv.ParseFloat(words[n], 64); err != nil {
				return nil, fmt.Errorf("line %q: %w", lines.Text(), err)
			}
		}
		key := m[1] + m[2] + m[3]
		if runs[key] == nil {
			results = append(results, result{Growing: m[1], Size: size, Operation: m[3]})
		}
		runs[key] = append(runs[key], costs)
	}
	for k, r := range results {
		results[k].Costs = median(runs[r.Growing+strconv.FormatFloat(r.Size, 'f', -1, 64)+r.Operation])
	}
	if len(results) == 0 {
		return nil, errors.New("no results of BenchmarkGrowth in the input")
	}
	return results, lines.Err()
}

func median(runs []map[string]float64) map[string]float64 {
	out := make(map[string]float64)
	for unit := range runs[0] {
		var all []float64
		for _, costs := range runs {
			all = append(all, costs[unit])
		}
		slices.Sort(all)
		out[unit] = all[len(all)/2]
	}
	return out
}

// panels are the drawings.
func panels() []struct{ growing, title, x string } {
	return []struct{ growing, title, x string }{
		{"instances", "Ten instances in a service", "instances on the node"},
		{"members", "One service", "instances of the service"},
	}
}

func write(w io.Writer, results []result) error {
	var drawings []chart.Panel
	for _, p := range panels() {
		var lines []chart.Series
		smallest, largest, slowest := math.Inf(1), 0.0, 100_000.0
		for _, r := range results {
			if r.Growing != p.growing {
				continue
			}
			n := slices.IndexFunc(lines, func(s chart.Series) bool { return s.Name == r.Operation })
			if n < 0 {
				n = len(lines)
				lines = append(lines, chart.Series{Name: r.Operation})
			}
			lines[n].Points = append(lines[n].Points, chart.Point{X: r.Size, Y: r.Costs["ns/op"]})
			smallest, largest, slowest = min(smallest, r.Size), max(largest, r.Size), max(slowest, r.Costs["ns/op"])
		}
		if len(lines) == 0 || slices.ContainsFunc(lines, func(s chart.Series) bool { return len(s.Points) < 2 }) {
			return fmt.Errorf("results of growing %s are missing: two sizes are needed", p.growing)
		}
		drawings = append(drawings, chart.Panel{
			Title: p.title, Height: 200, Series: lines,
			X: chart.Log(p.x, smallest, largest), Y: chart.Log("ns of one operation", 10, slowest),
		})
	}
	_, err := w.Write(chart.SVG(drawings...))
	return err
}
