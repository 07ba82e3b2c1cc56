package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// table returns a Markdown table of SDK by event. Its last row includes failures that belong to no SDK.
func table(sdks []sdk, results []result) string {
	var b strings.Builder
	row := func(head string, cell func(result) string) {
		b.WriteString("| " + head + " |")
		for _, r := range results {
			b.WriteString(" " + cell(r) + " |")
		}
		b.WriteString("\n")
	}
	row("SDK", func(r result) string { return r.event })
	row("---", func(result) string { return "---" })
	for _, s := range sdks {
		row(s.name(), func(r result) string { return r.cell(s) })
	}
	row("whole event", func(r result) string {
		if r.passed && r.finished {
			return "ok"
		}
		return "**failed**"
	})
	return b.String() + "\nok: all three invariants hold. Otherwise the broken invariant, for lists (L) or " +
		"configurations (C); in parentheses if it is a known fault. ?: the event ended early.\n"
}

func (r result) cell(s sdk) string {
	var marks []string
	for _, v := range r.violations {
		if v.sdk == s.name() {
			marks = append(marks, v.mark())
		}
	}
	if !r.finished {
		marks = append(marks, "?")
	}
	slices.Sort(marks)
	return cmp.Or(strings.Join(slices.Compact(marks), " "), "ok")
}

func (v violation) mark() string {
	mark := fmt.Sprint(v.invariant, "C")
	if v.key == listKey {
		mark = fmt.Sprint(v.invariant, "L")
	}
	if v.known {
		return "(" + mark + ")"
	}
	return "**" + mark + "**"
}

// faultNotes lists the known faults with the events in which they have occurred.
func faultNotes(results []result) string {
	var b strings.Builder
	for _, f := range knownFaults() {
		explains := func(v violation) bool {
			return v.known && f.concerns(v.sdk, v.key) && f.delays() == (v.invariant == 2)
		}
		var events []string
		for _, r := range results {
			if slices.ContainsFunc(r.violations, explains) {
				events = append(events, r.event)
			}
		}
		bound := fmt.Sprint("up to ", f.bound)
		if f.bound == untilRepair {
			bound = "until the node is back"
		}
		fmt.Fprintf(&b, "\n- %s, %s (%s). %s. Nacos 2.5.1: %s.",
			f.sdk, bound, cmp.Or(strings.Join(events, ", "), "not seen in this run"), f.cause, f.nacos)
	}
	return b.String() + "\n"
}
