package main

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"rollcall/internal/printable"
)

// print writes v as JSON or YAML, or calls fill to write a table with [printf].
func (t *tool) print(w io.Writer, v any, fill func(io.Writer)) error {
	if t.structured() {
		return t.encode(w, v)
	}
	table := tabwriter.NewWriter(w, 0, 4, 2, ' ', 0)
	fill(printable.Writer(table))
	return table.Flush()
}

// printList is [tool.print] for a result with names, which -o name prints one per line.
func (t *tool) printList(c *cobra.Command, v any, names []string, fill func(io.Writer)) error {
	if t.output != "name" {
		return t.print(c.OutOrStdout(), v, fill)
	}
	for _, name := range names {
		printf(c.OutOrStdout(), "%s\n", name)
	}
	return nil
}

// namesOf returns the name of each item, for [tool.printList].
func namesOf[T any](items []T, name func(T) string) []string {
	names := make([]string, len(items))
	for n, item := range items {
		names[n] = name(item)
	}
	return names
}

// wide reports whether a table shows all its columns.
func (t *tool) wide() bool { return t.output == "wide" }

// age formats a duration in its largest unit: 45s, 12m, 5h, 2d.
func age(d time.Duration) string {
	switch d = max(d, 0); {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", d/time.Second)
	case d < 2*time.Hour:
		return fmt.Sprintf("%dm", d/time.Minute)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%dd", d/(24*time.Hour))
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
	if found == 0 && !t.structured() {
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
