package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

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

// confirm prints what a command has done: the text, or as JSON the fields. Without fields the text is the field result.
func (t *tool) confirm(c *cobra.Command, text string, fields map[string]string) error {
	if fields == nil {
		fields = map[string]string{"result": text}
	}
	return t.print(c.OutOrStdout(), fields, func(w io.Writer) { printf(w, "%s\n", text) })
}

// noteEmpty prints the query above an empty table. A server answers a mistyped name with an empty list.
func (t *tool) noteEmpty(c *cobra.Command, found int, what string) {
	if found == 0 && t.output != "json" {
		printf(c.ErrOrStderr(), "note: the namespace %s has no %s: check the spelling, --namespace (an id, not a name) and --group\n", t.namespace, what)
	}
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

// hostPort returns the address of an instance, with an IPv6 address in brackets. Some clients register it with them.
func hostPort(ip string, port int) string {
	return net.JoinHostPort(strings.Trim(ip, "[]"), strconv.Itoa(port))
}

// cell formats a value without control characters.
type cell struct{ value any }

func (c cell) Format(f fmt.State, verb rune) {
	_, _ = io.WriteString(f, printable.Text(fmt.Sprintf(fmt.FormatString(f, verb), c.value)))
}
