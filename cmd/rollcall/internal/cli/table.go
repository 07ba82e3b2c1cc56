package cli

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Table describes the columns of a list with items of type T.
type Table[T any] []Column[T]

// Column is a column of a [Table].
type Column[T any] struct {
	Header string
	Cell   func(T) any // the value is printed with %v, and its control characters are escaped
	Wide   bool        // only -o wide shows it
	Omit   bool        // it does not apply to this list
}

// Write writes the header and a row for each item. w must align the cells, as that of [Tool.Print] does.
func (table Table[T]) Write(w io.Writer, wide bool, items []T) {
	columns := slices.DeleteFunc(slices.Clone(table), func(c Column[T]) bool { return c.Omit || c.Wide && !wide })
	format := strings.TrimSuffix(strings.Repeat("%v\t", len(columns)), "\t") + "\n"
	cells := make([]any, len(columns))
	for n, c := range columns {
		cells[n] = c.Header
	}
	Printf(w, format, cells...)
	for _, item := range items {
		for n, c := range columns {
			cells[n] = c.Cell(item)
		}
		Printf(w, format, cells...)
	}
}

// Print prints a result in the format of -o: v as JSON or YAML, the name of each item, or the items as this table.
func (table Table[T]) Print(t *Tool, c *cobra.Command, v any, items []T, name func(T) string) error {
	return t.PrintList(c, v, NamesOf(items, name), func(w io.Writer) { table.Write(w, t.Wide(), items) })
}

// WarnOfMissing warns of the nodes that have not contributed to a result, if there are any. consequence follows
// "so", such as "the subscribers there are not counted".
func WarnOfMissing(c *cobra.Command, nodes []string, consequence string) {
	if len(nodes) > 0 {
		Printf(c.ErrOrStderr(), "warning: no answer from %s, so %s\n", strings.Join(nodes, ", "), consequence)
	}
}
