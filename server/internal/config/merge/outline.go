package merge

import (
	"context"
	"strings"

	"rollcall/internal/config/syntax"
)

// source is a text in a format whose entries begin on lines of their own.
type source struct {
	lines        []string
	commentMarks string // the characters that can begin a comment
}

func (s source) text(from, to int) string { return strings.Join(s.lines[from:to], "") }

func (s source) isBlankOrComment(line int) bool {
	text := strings.TrimSpace(s.lines[line])
	return text == "" || strings.Contains(s.commentMarks, text[:1])
}

// commentsAbove returns the first of the blank lines and comments that precede a line, but no line before first.
// A comment that is indented further belongs to the previous value, or is a part of it.
func (s source) commentsAbove(line, first, indent int) int {
	for line > first && s.isBlankOrComment(line-1) {
		isIndented := indentOf(s.lines[line-1]) > indent && strings.TrimSpace(s.lines[line-1]) != ""
		if isIndented {
			break
		}
		line--
	}
	return line
}

// divide makes the lines from from to to the body of a collection, whose children begin at some lines. It calls
// describe for each child, with the lines of its body.
func (s source) divide(e *entry, from, to int, starts []int, describe func(n int, child *entry, from, to int)) {
	bounds := make([]int, len(starts)+1) // of each child with its comments, and of the tail
	first := from
	for n, start := range starts {
		bounds[n] = s.commentsAbove(start, first, indentOf(s.lines[start]))
		first = start + 1
	}
	bounds[len(starts)] = s.commentsAbove(to, first, 0)
	if len(starts) > 0 { // comments that a blank line separates from the first child are about the collection
		for line := bounds[0]; line < starts[0]; line++ {
			if strings.TrimSpace(s.lines[line]) == "" {
				bounds[0] = line + 1
			}
		}
	}
	e.head = s.text(from, bounds[0])
	e.tail = s.text(bounds[len(starts)], to)
	for n, start := range starts {
		child := &entry{before: s.text(bounds[n], start), body: s.text(start, bounds[n+1])}
		describe(n, child, start, bounds[n+1])
		e.children = append(e.children, child)
	}
}

// outlineDocuments divides a text before each line that separates two documents. Those are named by the conditions
// under which Spring applies them.
func outlineDocuments(
	ctx context.Context, format string, s source, isSeparator func(line string) bool, outline func(*entry, source),
) *entry {
	root := &entry{kind: mapping, body: s.text(0, len(s.lines))}
	add := func(from, to int) {
		document := &entry{body: s.text(from, to), isUnnamed: true}
		properties, _ := syntax.Flatten(ctx, format, parsable(format, document.body))
		for _, p := range properties {
			key := strings.TrimPrefix(p.Key, profilesOf(p.Key))
			isProfile := key == "spring.profiles" || strings.HasPrefix(key, "spring.profiles[")
			if isProfile || strings.HasPrefix(key, "spring.config.activate.") {
				document.name += p.Value + ","
			}
		}
		outline(document, source{s.lines[from:to], s.commentMarks})
		root.children = append(root.children, document)
	}
	from := 0
	hasContent := false
	for n, line := range s.lines {
		if isSeparator(line) && hasContent {
			add(from, n)
			from = n
		}
		hasContent = !isSeparator(line) && (hasContent || !s.isBlankOrComment(n))
	}
	add(from, len(s.lines))
	return root
}

// splitBefore begins a new group at each element that passes a test against the first one of the present group.
func splitBefore[T any](all []T, begins func(first, x T) bool) (groups [][]T) {
	for _, x := range all {
		last := len(groups) - 1
		if last < 0 || begins(groups[last][0], x) {
			groups = append(groups, []T{x})
		} else {
			groups[last] = append(groups[last], x)
		}
	}
	return groups
}
