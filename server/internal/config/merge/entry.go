package merge

import (
	"strconv"
	"strings"
)

type kind uint8

const (
	value kind = iota
	mapping
	list
)

// entry is a key with its value, an item of a list, or a document. Its text is before, body and after.
type entry struct {
	name   string // in its mapping
	before string // comments and blank lines
	body   string
	after  string // in JSON, the comment that follows its comma

	// The body of a mapping or a list consists of head, children and tail.
	kind       kind
	head, tail string
	children   []*entry
	separator  string // follows each child but the last

	isUnnamed bool // its name is no part of the keys below it, as that of a document
	hasIndex  bool // the text of an item has its position, as in properties
	indent    int  // of the children, in YAML
	shift     int  // columns by which the entry has moved, and its children have yet to
	// dash is the column, from 1, of the dash of a YAML item. Its first child has a space there.
	dash int
}

// text returns an empty text for an absent entry.
func (e *entry) text() string {
	if e == nil {
		return ""
	}
	return e.before + e.body + e.after
}

// keyIn returns the key of an entry of a mapping.
func (e *entry) keyIn(parent string) string {
	switch {
	case e.isUnnamed:
		return parent
	case parent == "":
		return e.name
	}
	return parent + "." + e.name
}

// join returns the text of consecutive entries.
func join(entries []*entry, separator string) string {
	var out strings.Builder
	for n, e := range entries {
		out.WriteString(e.before)
		out.WriteString(e.body)
		if n < len(entries)-1 {
			out.WriteString(separator)
		}
		out.WriteString(e.after)
	}
	return out.String()
}

// identities returns the names of entries, with a number for each repetition.
func identities(entries []*entry) []string {
	seen := make(map[string]int)
	names := make([]string, len(entries))
	for n, e := range entries {
		names[n] = strconv.Itoa(seen[e.name]) + " " + e.name
		seen[e.name]++
	}
	return names
}

// shifted returns entries with their lines moved to the right, or with a negative count to the left.
func shifted(entries []*entry, columns int) []*entry {
	if columns == 0 {
		return entries
	}
	moved := make([]*entry, len(entries))
	for n, e := range entries {
		c := *e
		for _, text := range []*string{&c.before, &c.body, &c.head, &c.tail} {
			*text = shiftLines(*text, columns)
		}
		c.shift = columns
		if c.dash > 0 {
			c.dash += columns
		}
		moved[n] = &c
	}
	return moved
}

func shiftLines(text string, columns int) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if line != "\n" {
			out.WriteString(strings.Repeat(" ", max(0, indentOf(line)+columns)))
		}
		out.WriteString(line[indentOf(line):])
	}
	return out.String()
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
