//go:build linux

package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// page is a Markdown file with generated parts.
type page struct {
	path    string
	results string // the file with their values
	parts   map[string]func(*results) string
}

// pages returns the generated pages.
func pages() []page {
	parts := map[string]func(*results) string{"build": func(r *results) string { return build(r, plan()) }, "picture": picture}
	for _, m := range plan() {
		parts[m.table] = func(r *results) string { return table(r, m.table) }
	}
	return []page{
		{"docs/reference/benchmarks.md", resultsFile, parts},
		{"docs/reference/benchmarks.md", overloadFile, map[string]func(*results) string{"overload": overloadTables}},
		{"README.md", resultsFile, map[string]func(*results) string{"headlines": func(r *results) string { return headlines(r, english) }}},
		{"README.zh.md", resultsFile, map[string]func(*results) string{"headlines": func(r *results) string { return headlines(r, chinese) }}},
	}
}

// fill returns the text of the page with all parts written from the results.
func (p page) fill(text string, r *results) (string, error) {
	for name, part := range p.parts {
		begin, end := "<!-- benchtables: "+name+" -->", "<!-- end -->"
		before, rest, _ := strings.Cut(text, begin)
		old, after, found := strings.Cut(rest, end)
		if !found || strings.Contains(old, "<!--") {
			return "", fmt.Errorf("%s lacks the lines %s and %s: add them, and run `go run -C integration ./benchtables -root ..`", p.path, begin, end)
		}
		text = before + begin + "\n\n" + part(r) + "\n" + end + after
	}
	return text, nil
}

// build returns the facts of a run, and the measurements that have no figures.
func build(r *results, measurements []measurement) string {
	var names []string
	for _, s := range []string{rollcall, rnacos, nacos} {
		if version, measured := r.Versions[s]; measured {
			name := strings.TrimSpace(s + " " + version)
			if date := r.Earlier[s]; date != "" {
				name += " (measured on " + date + ")"
			}
			names = append(names, name)
		}
	}
	text := fmt.Sprintf("| | |\n|---|---|\n| servers | %s |\n| machine | %s |\n| date | %s |\n| runs of each measurement | %d |\n",
		strings.Join(names, ", "), r.Machine, r.Date, r.Runs)
	var failures []string
	for _, s := range peers() {
		var failed []string
		for _, m := range measurements {
			if r.failed(m, s) {
				failed = append(failed, `"`+m.name+`"`)
			}
		}
		if len(failed) > 0 {
			failures = append(failures, strings.Join(failed, ", ")+" at "+s)
		}
	}
	if len(failures) > 0 {
		text += "\nThese could not be measured, because a run did not finish: " + strings.Join(failures, "; ") + ".\n"
	}
	return text
}

func picture(r *results) string {
	if len(ratios(r)) == 0 {
		return "No other server was measured.\n"
	}
	return "![Rollcall's cost relative to the other servers](benchmarks/ratios.svg)\n\n" +
		"Each mark is a time or a size of Rollcall divided by that of another server. Left of the line, Rollcall is ahead.\n" +
		"A mark close to the line is within the variation of the runs.\n"
}

// table returns the figures of a table. Below those of single nodes, it lists the commands that have measured them.
func table(r *results, name string) string {
	text := fullGrid(r, rows(func(m measurement, _ figure) bool { return m.table == name }))
	var commands strings.Builder
	for _, m := range nodePlan() {
		if m.table == name {
			fmt.Fprintf(&commands, "rollcall bench %s\n", m.name)
		}
	}
	if commands.Len() > 0 {
		text += "\n```text\n" + commands.String() + "```\n"
	}
	return text
}

// overloadTables returns a row for each scene and each server that has finished it, the flood, and the facts of the run.
func overloadTables(r *results) string {
	var b strings.Builder
	b.WriteString("| scene | server |")
	for _, f := range sceneFigures() {
		fmt.Fprintf(&b, " %s |", f.label)
	}
	b.WriteString("\n|---|---|" + strings.Repeat("--:|", len(sceneFigures())) + "\n")
	for _, m := range overloadPlan() {
		name := m.name
		for _, s := range m.servers {
			if m.table != "overload" || r.Values[m.figures[0].label][s] == nil || r.failed(m, s) {
				continue
			}
			fmt.Fprintf(&b, "| %s | %s |", name, s)
			for _, f := range m.figures {
				fmt.Fprintf(&b, " %s |", cell(r.Values[f.label][s], f.unit, r.runs(m, s)))
			}
			b.WriteString("\n")
			name = ""
		}
	}
	return b.String() + "\n" + table(r, "flood") + "\n" + build(r, overloadPlan())
}

// measured returns all figures that have a value as one table.
func measured(r *results) string {
	return fullGrid(r, rows(func(_ measurement, f figure) bool { return r.Values[f.label] != nil }))
}

// row is a figure and its measurement.
type row struct {
	figure
	of measurement
}

func rows(include func(measurement, figure) bool) (all []row) {
	for _, m := range slices.Concat(plan(), overloadPlan(), probePlan()) {
		for _, f := range m.figures {
			if include(m, f) {
				all = append(all, row{f, m})
			}
		}
	}
	return all
}

// language has the words of a table that differ from their English keys.
type language func(english string) string

func english(s string) string { return s }

func chinese(s string) string {
	return map[string]string{
		rollcall: rollcall, rnacos: rnacos,
		"private memory with 50,000 Dubbo instances": "私有内存，50,000 个 Dubbo 实例",
		"push in a rolling deployment: p50":          "滚动发布中的推送，p50",
		"registration, gRPC: CPU time":               "一次注册的 CPU 时间，gRPC",
		"leader killed: until the next write":        "Leader 被强制终止：恢复写入的耗时",

		method: "每项数据是 %d 次测量的中位数。集群有三个节点，与压测工具共用 CPU（%s）；CPU 时间和内存为三个节点之和。",
	}[s]
}

const method = "Each figure is the median of %d runs. Three nodes and the load generator share %s; CPU time and memory are sums of the nodes."

// headlines returns the table of the README, which has the figures with a translation.
func headlines(r *results, in language) string {
	translated := rows(func(_ measurement, f figure) bool { return chinese(f.label) != "" })
	return grid(r, translated, []string{rollcall, rnacos}, in) + "\n" + fmt.Sprintf(in(method), r.Runs, r.Machine) + "\n"
}

// fullGrid returns the rows with a column for Rollcall, and for each other server that has one of their figures.
func fullGrid(r *results, rows []row) string {
	servers := slices.DeleteFunc([]string{rollcall, previous, unchecked, rnacos, nacos, nacosTuned}, func(s string) bool {
		return s != rollcall && !slices.ContainsFunc(rows, func(f row) bool { return len(r.Values[f.label][s]) > 0 })
	})
	return grid(r, rows, servers, english)
}

// grid returns the rows with a column for each server.
func grid(r *results, rows []row, servers []string, in language) string {
	var b strings.Builder
	b.WriteString("| |")
	for _, s := range servers {
		fmt.Fprintf(&b, " %s |", in(s))
	}
	b.WriteString("\n|---|" + strings.Repeat("--:|", len(servers)) + "\n")
	for _, f := range rows {
		fmt.Fprintf(&b, "| %s |", in(f.label))
		for _, s := range servers {
			fmt.Fprintf(&b, " %s |", cell(r.Values[f.label][s], f.unit, r.runs(f.of, s)))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// cell returns the median of the values, or a dash unless all runs have one.
func cell(values []float64, unit string, runs int) string {
	if len(values) < runs {
		return "–"
	}
	return amount(median(values), unit)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// amount returns a count exactly. Other values have two decimals below 0.1, one below 10, and otherwise at most three
// significant digits.
func amount(v float64, unit string) string {
	switch {
	case math.IsNaN(v):
		return "unknown"
	case unit == count:
		return whole(v)
	case v < 0.095:
		return strings.TrimSpace(strconv.FormatFloat(v, 'f', 2, 64) + " " + unit)
	case v < 9.95:
		return strings.TrimSpace(strconv.FormatFloat(v, 'f', 1, 64) + " " + unit)
	}
	step := math.Pow10(max(0, int(math.Log10(v))-2))
	return strings.TrimSpace(whole(math.Round(v/step)*step) + " " + unit)
}

// whole returns a whole number with commas between the thousands.
func whole(v float64) string {
	digits := strconv.FormatFloat(v, 'f', 0, 64)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}
