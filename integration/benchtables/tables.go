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

// pages returns the generated pages. The READMEs add some rows of overload to their results.
func pages(overload *results) []page {
	parts := map[string]func(*results) string{"build": build, "picture": picture}
	for _, m := range plan() {
		parts[m.table] = func(r *results) string { return table(r, m.table) }
	}
	return []page{
		{"docs/reference/benchmarks.md", resultsFile, parts},
		{"docs/reference/benchmarks.md", overloadFile, map[string]func(*results) string{"overload": overloadTables}},
		{"README.md", resultsFile, map[string]func(*results) string{"headlines": func(r *results) string { return headlines(r, overload, english) }}},
		{"README.zh.md", resultsFile, map[string]func(*results) string{"headlines": func(r *results) string { return headlines(r, overload, chinese) }}},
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

func build(r *results) string {
	var names []string
	for _, s := range []string{rollcall, previous, rnacos, nacos} {
		if version, measured := r.Versions[s]; measured {
			names = append(names, strings.TrimSpace(strings.Replace(s, previous, rollcall, 1)+" "+version))
		}
	}
	text := fmt.Sprintf("| | |\n|---|---|\n| servers | %s |\n| machine | %s |\n| date | %s |\n| runs of each measurement | %d |\n",
		strings.Join(names, ", "), r.Machine, r.Date, r.Runs)
	if r.Minutes > 0 {
		text += fmt.Sprintf("| duration | %d minutes |\n", r.Minutes)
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
	text := grid(r, rows(func(m measurement, _ figure) bool { return m.table == name }), english)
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

// overloadTables returns a row for each scene and server, the flood, and the facts of the run.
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
			if m.table != "overload" || r.Values[m.figures[0].label][s] == nil {
				continue
			}
			fmt.Fprintf(&b, "| %s | %s |", name, s)
			for _, f := range m.figures {
				fmt.Fprintf(&b, " %s |", cell(r.Values[f.label][s], f.unit, r.runs(m, s), english))
			}
			b.WriteString("\n")
			name = ""
		}
	}
	return b.String() + "\n" + table(r, "flood") + "\n" + build(r)
}

// measured returns all figures that have a value as one table.
func measured(r *results) string {
	return grid(r, rows(func(_ measurement, f figure) bool { return r.Values[f.label] != nil }), english)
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
		rollcall: rollcall, rnacos: rnacos, nacos: nacos, nacosTuned: "Nacos（调优后）",
		"memory with 20,000 instances":                   "内存，20,000 个实例",
		"push to another node: p50":                      "变更推送到另一节点的订阅者，p50",
		"push in a rolling deployment: p50":              "滚动发布中的推送，p50",
		"registration, gRPC: CPU time":                   "一次注册的 CPU 时间，gRPC",
		"leader killed: until the next write":            "Leader 被强制终止：恢复写入的耗时",
		"node paused: living instances lost":             "节点暂停：被误摘除的存活实例数",
		"node paused: until no dead instance is listed":  "节点暂停：已终止实例全部摘除的耗时",
		"start of 3,000: until all lists are right":      "同时启动 3,000 个应用：所有列表正确的耗时",
		"blackout with 3,000: until all lists are right": "所有节点宕机后重启，3,000 个应用：所有列表正确的耗时",
		"blackout with 3,000: short lists":               "所有节点宕机后重启，3,000 个应用：缺少存活实例的列表数",

		method:     "各服务端三节点集群的测量结果；节点与压测工具共用 CPU（%s）。CPU 时间和内存为三个节点之和。“–”表示未测量。",
		failedRuns: "（%d/%d 次失败）",
	}[s]
}

const (
	failedRuns = "(%d of %d runs failed)"
	method     = "Three nodes of each server and the load generator share %s. " +
		"CPU time and memory are sums of the nodes. A dash means not measured."
)

// headlines returns the table of the README, which has the figures with a translation.
func headlines(r, overload *results, in language) string {
	translatedIn := func(r *results) []row {
		return rows(func(_ measurement, f figure) bool { return chinese(f.label) != "" && r.Values[f.label] != nil })
	}
	first := translatedIn(r)
	text := grid(r, first, in) + gridRows(overload, translatedIn(overload), serversOf(r, first), in)
	return text + "\n" + fmt.Sprintf(in(method), r.Machine) + "\n"
}

// serversOf returns Rollcall, and each other server that has one of the figures.
func serversOf(r *results, rows []row) []string {
	return slices.DeleteFunc([]string{rollcall, previous, unchecked, rnacos, nacos, nacosTuned}, func(s string) bool {
		return s != rollcall && !slices.ContainsFunc(rows, func(f row) bool { return r.Values[f.label][s] != nil })
	})
}

// grid returns the rows with a column for each of their servers.
func grid(r *results, rows []row, in language) string {
	servers := serversOf(r, rows)
	var b strings.Builder
	b.WriteString("| |")
	for _, s := range servers {
		fmt.Fprintf(&b, " %s |", in(s))
	}
	b.WriteString("\n|---|" + strings.Repeat("--:|", len(servers)) + "\n")
	return b.String() + gridRows(r, rows, servers, in)
}

func gridRows(r *results, rows []row, servers []string, in language) string {
	var b strings.Builder
	for _, f := range rows {
		fmt.Fprintf(&b, "| %s |", in(f.label))
		for _, s := range servers {
			fmt.Fprintf(&b, " %s |", cell(r.Values[f.label][s], f.unit, r.runs(f.of, s), in))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// cell returns the median of the values; nil: the figure was not measured.
func cell(values []float64, unit string, runs int, in language) string {
	if values == nil {
		return "–"
	}
	var text string
	if len(values) > 0 {
		text = amount(median(values), unit)
	}
	if len(values) < runs {
		text += " " + fmt.Sprintf(in(failedRuns), runs-len(values), runs)
	}
	return strings.TrimSpace(text)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// amount returns a count exactly. Other values have one decimal below 10, and otherwise at most three significant digits.
func amount(v float64, unit string) string {
	switch {
	case math.IsNaN(v):
		return "unknown"
	case unit == count:
		return whole(v)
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
