package main

import (
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"

	"rollcall/internal/printable"
)

// print writes v as JSON, or calls fill to write a table with [printf].
func (t *tool) print(w io.Writer, v any, fill func(io.Writer)) error {
	if t.output == "json" {
		e := json.NewEncoder(printable.Writer(w))
		e.SetIndent("", "  ")
		e.SetEscapeHTML(false)
		return e.Encode(v)
	}
	table := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fill(printable.Writer(table))
	return table.Flush()
}

// printf writes a row of a table, or a message. Only the format can begin a column or a line: control
// characters in the values are escaped.
func printf(w io.Writer, format string, values ...any) {
	escaped := make([]any, len(values))
	for n, v := range values {
		escaped[n] = cell{v}
	}
	_, _ = fmt.Fprintf(w, format, escaped...)
}

// cell formats a value without control characters.
type cell struct{ value any }

func (c cell) Format(f fmt.State, verb rune) {
	_, _ = io.WriteString(f, printable.Text(fmt.Sprintf(fmt.FormatString(f, verb), c.value)))
}
