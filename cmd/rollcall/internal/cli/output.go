package cli

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// PrintFacts writes names and values as a table, and omits empty values.
func PrintFacts(w io.Writer, pairs ...string) {
	for n := 0; n < len(pairs); n += 2 {
		if pairs[n+1] != "" {
			Printf(w, "%s\t%s\n", pairs[n], pairs[n+1])
		}
	}
}

// Print writes v as JSON or YAML, or calls fill to write a table with [Printf].
func (t *Tool) Print(w io.Writer, v any, fill func(io.Writer)) error {
	if t.Structured() {
		return t.Encode(w, v)
	}
	if t.Output == "name" {
		if names, ok := namesIn(v); ok {
			return PrintNames(w, names)
		}
	}
	return t.PrintTable(w, func(w io.Writer) error { fill(w); return nil })
}

// PrintTable aligns and prints what fill writes. If fill fails, it prints no row of an unfinished table.
func (t *Tool) PrintTable(w io.Writer, fill func(io.Writer) error) error {
	watched, isWatched := w.(*listOutput)
	if isWatched {
		w = &watched.shown
	}
	var text strings.Builder // states are colored after the alignment, which would count the escapes
	out := bufio.NewWriterSize(w, 64<<10)
	var aligned io.Writer = out
	if t.hasColors() {
		aligned = &text
	}
	table := tabwriter.NewWriter(aligned, 0, 4, 2, ' ', 0)
	cells := printable.Writer(table)
	if isWatched {
		cells = watchedTable{shown: cells, content: &watched.content}
	}
	if err := fill(cells); err != nil {
		return err
	}
	if err := table.Flush(); err != nil {
		return err
	}
	_, _ = out.WriteString(colored(text.String())) // Flush returns the error
	return out.Flush()
}

// PrintList is [Tool.Print] for a result with names, which -o name prints one per line.
func (t *Tool) PrintList(c *cobra.Command, v any, names []string, fill func(io.Writer)) error {
	if list, ok := v.(interface{ IsPartial() bool }); ok && list.IsPartial() && len(names) == 0 {
		NotePartial(c)
	}
	if t.Output != "name" {
		return t.Print(c.OutOrStdout(), v, fill)
	}
	return PrintNames(c.OutOrStdout(), names)
}

// PrintNames prints one name on each line, for -o name.
func PrintNames(w io.Writer, names []string) error {
	if err := CheckPrintable(names...); err != nil {
		return err
	}
	for _, name := range names {
		Printf(w, "%s\n", name)
	}
	return nil
}

// CheckPrintable refuses -o name for a name that needs escapes. The next command would read it as another name.
func CheckPrintable(names ...string) error {
	for _, name := range names {
		if printable.Text(name) != name {
			return Usagef("-o name cannot print %q, which has control characters: use -o json, and decode the name with a JSON parser", name)
		}
	}
	return nil
}

// RelativeName returns the argument that names a service for a command with the same --group.
func (t *Tool) RelativeName(group, service string) string {
	if group == t.Group {
		return service
	}
	return group + naming.Separator + service
}

// FailWithEmpty returns err. For an unknown name it first prints an empty list as JSON or YAML, so that a
// program can parse the output.
func (t *Tool) FailWithEmpty(c *cobra.Command, empty any, err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeNotFound && t.Structured() {
		return errors.Join(err, t.Encode(c.OutOrStdout(), empty))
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

// NamesOf returns the name of each item, for [Tool.PrintList].
func NamesOf[T any](items []T, name func(T) string) []string {
	names := make([]string, len(items))
	for n, item := range items {
		names[n] = name(item)
	}
	return names
}

// Wide reports whether a table shows all its columns.
func (t *Tool) Wide() bool { return t.Output == "wide" }

// Confirm prints what a command has done: the text, or as JSON the fields. Without fields the text is the field result.
func (t *Tool) Confirm(c *cobra.Command, text string, fields map[string]string) error {
	if fields == nil {
		fields = map[string]string{"result": text}
	}
	return t.Print(c.OutOrStdout(), fields, func(w io.Writer) { Printf(w, "%s\n", text) })
}

// NoteEmpty prints the query above an empty table. A server answers a mistyped name with an empty list.
func (t *Tool) NoteEmpty(c *cobra.Command, found int, what string) {
	switch {
	case found > 0 || t.Structured():
	case t.AllNamespaces:
		Printf(c.ErrOrStderr(), "note: no namespace has a %s, as far as you may read them\n", what)
	default:
		Printf(c.ErrOrStderr(), "note: the namespace %s has no %s that you may read: check the spelling, "+
			"--namespace (an id, not a name) and --group\n", t.Namespace, what)
	}
}

// Printf writes a row of a table, or a message. Only the format can begin a column or a line: control
// characters in the values are escaped.
func Printf(w io.Writer, format string, values ...any) {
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
