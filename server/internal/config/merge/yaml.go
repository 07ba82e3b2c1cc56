package merge

import (
	"context"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

func outlineYAML(ctx context.Context, text string) *entry {
	// The parser would count other lines than a source has.
	if strings.ContainsAny(strings.ReplaceAll(text, "\r\n", ""), "\r\u0085\u2028\u2029") {
		return nil
	}
	isSeparator := func(line string) bool { return isIndicator(line, "---") }
	return outlineDocuments(ctx, "yaml", source{linesOf(text), "#"}, isSeparator, func(e *entry, s source) {
		var document yaml.Node
		if yaml.Unmarshal([]byte(parsable("yaml", e.body)), &document) == nil && len(document.Content) > 0 {
			s.lines = slices.Clone(s.lines) // the dashes of items are removed from them
			s.outlineNode(e, document.Content[0], 0, len(s.lines))
		}
	})
}

// isIndicator reports whether a text begins with an indicator that a space or the end of the line follows.
func isIndicator(text, indicator string) bool {
	rest, ok := strings.CutPrefix(text, indicator)
	return ok && (rest == "" || strings.Contains(" \r\n", rest[:1]))
}

// outlineNode makes an entry a collection if its node has block style. It spans the lines from from to to.
func (s source) outlineNode(e *entry, node *yaml.Node, from, to int) {
	if node.Style&yaml.FlowStyle != 0 || len(node.Content) == 0 {
		return
	}
	if node.Kind == yaml.SequenceNode {
		s.outlineSequence(e, node, from, to)
		return
	}
	var starts []int
	for pair := range slices.Chunk(node.Content, 2) {
		line := pair[0].Line - 1
		beginsLine := line >= from && line < to && indentOf(s.lines[line]) == pair[0].Column-1
		if !beginsLine {
			return
		}
		starts = append(starts, line)
	}
	e.kind = mapping
	e.indent = indentOf(s.lines[starts[0]])
	s.divide(e, from, to, starts, func(n int, child *entry, from, to int) {
		child.name = node.Content[2*n].Value
		s.outlineNode(child, node.Content[2*n+1], from, to)
	})
	e.children = withLists(e.children, e.indent)
}

func (s source) outlineSequence(e *entry, node *yaml.Node, from, to int) {
	var starts []int
	for line := from; line < to; line++ {
		indent := indentOf(s.lines[line])
		isAligned := len(starts) == 0 || indent == e.indent
		if isAligned && isIndicator(s.lines[line][indent:], "-") {
			e.indent = indent
			starts = append(starts, line)
		}
	}
	if len(starts) != len(node.Content) {
		return
	}
	e.kind = list
	s.divide(e, from, to, starts, func(n int, item *entry, from, to int) {
		if node.Content[n].Kind == yaml.MappingNode && node.Content[n].Line-1 == from {
			item.dash = e.indent + 1
			s.lines[from] = strings.Replace(s.lines[from], "-", " ", 1)
			s.outlineNode(item, node.Content[n], from, to)
		}
	})
}

// withDash puts the dash of an item at a column of its first line that is no comment. Column 0 stands for none.
func withDash(text string, column int) string {
	if column == 0 {
		return text
	}
	s := source{linesOf(text), "#"}
	for n, line := range s.lines {
		if !s.isBlankOrComment(n) && indentOf(line) > column {
			s.lines[n] = line[:column-1] + "-" + line[column:]
			break
		}
	}
	return s.text(0, len(s.lines))
}
