package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/internal/text/printable"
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

// Elapsed is a cell with the [AgeOrDash] of a time. A watched list is not printed again because of its value.
type Elapsed time.Time

func (e Elapsed) String() string { return AgeOrDash(time.Time(e)) }

// watchedTable receives the cells of a table for both parts of a [listOutput].
type watchedTable struct{ shown, content io.Writer }

func (w watchedTable) Write(p []byte) (int, error) {
	return io.MultiWriter(w.content, w.shown).Write(p)
}

// Write writes the header and a row for each item. w must align the cells, as that of [Tool.Print] does.
func (table Table[T]) Write(w io.Writer, wide bool, items []T) {
	var headers []string
	for _, c := range table.shown(wide) {
		headers = append(headers, printable.Text(c.Header))
	}
	_, _ = io.WriteString(w, strings.Join(headers, "\t")+"\n")
	table.WriteRows(w, wide, items)
}

// WriteRows continues [Table.Write] with further items.
func (table Table[T]) WriteRows(w io.Writer, wide bool, items []T) {
	columns := table.shown(wide)
	watched, isWatched := w.(watchedTable)
	if isWatched {
		w = watched.shown
	}
	cells := make([]any, len(columns))
	var row []byte
	for _, item := range items {
		for n, c := range columns {
			cells[n] = c.Cell(item)
		}
		row = appendRow(row[:0], cells)
		_, _ = w.Write(row)
		if isWatched {
			row = appendRow(row[:0], slices.DeleteFunc(cells, grows))
			_, _ = watched.content.Write(row)
		}
	}
}

// grows reports whether a cell changes with the time alone.
func grows(cell any) bool {
	since, ok := cell.(Elapsed)
	return ok && !time.Time(since).IsZero()
}

func appendRow(row []byte, cells []any) []byte {
	for n, value := range cells {
		if n > 0 {
			row = append(row, '\t')
		}
		text, isText := value.(string)
		if !isText {
			text = fmt.Sprint(value)
		}
		row = append(row, printable.Text(text)...)
	}
	return append(row, '\n')
}

func (table Table[T]) shown(wide bool) []Column[T] {
	return slices.DeleteFunc(slices.Clone(table), func(c Column[T]) bool { return c.Omit || c.Wide && !wide })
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
