package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/printable"
	"rollcall/naming"
)

// print writes v as JSON or YAML, or calls fill to write a table with [printf].
func (t *tool) print(w io.Writer, v any, fill func(io.Writer)) error {
	if t.structured() {
		return t.encode(w, v)
	}
	if t.output == "name" {
		if names, ok := namesIn(v); ok {
			return printNames(w, names)
		}
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 4, 2, ' ', 0)
	fill(printable.Writer(table))
	if err := table.Flush(); err != nil {
		return err
	}
	_, err := io.WriteString(w, t.colored(text.String()))
	return err
}

// printList is [tool.print] for a result with names, which -o name prints one per line.
func (t *tool) printList(c *cobra.Command, v any, names []string, fill func(io.Writer)) error {
	if t.output != "name" {
		return t.print(c.OutOrStdout(), v, fill)
	}
	return printNames(c.OutOrStdout(), names)
}

func printNames(w io.Writer, names []string) error {
	if err := checkPrintable(names...); err != nil {
		return err
	}
	for _, name := range names {
		printf(w, "%s\n", name)
	}
	return nil
}

// checkPrintable refuses -o name for a name that needs escapes. The next command would read it as another name.
func checkPrintable(names ...string) error {
	for _, name := range names {
		if printable.Text(name) != name {
			return usagef("-o name cannot print %q, which has control characters: use -o json, and decode the name with a JSON parser", name)
		}
	}
	return nil
}

// relativeName returns the argument that names a service for a command with the same --group.
func (t *tool) relativeName(group, service string) string {
	if group == t.group {
		return service
	}
	return group + naming.Separator + service
}

// failWithEmpty returns err. For an unknown name it first prints an empty list as JSON or YAML, which
// programs written for release 7ef36c7 read.
func (t *tool) failWithEmpty(c *cobra.Command, empty any, err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeNotFound && t.structured() {
		return errors.Join(err, t.encode(c.OutOrStdout(), empty))
	}
	return err
}

// namesIn returns the names in the JSON of an object or a list; false: it has none.
func namesIn(v any) (names []string, ok bool) {
	text, err := json.Marshal(v)
	if err != nil {
		return nil, false
	}
	all := gjson.ParseBytes(text)
	if items := all.Get("items"); items.Exists() {
		all = items
	}
	for _, item := range all.Array() {
		fields := []string{"dataId", "id", "name", "address", "file", "user"}
		n := slices.IndexFunc(fields, func(field string) bool { return item.Get(field).Exists() })
		if n < 0 {
			return nil, false
		}
		names = append(names, item.Get(fields[n]).String())
	}
	return names, true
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
