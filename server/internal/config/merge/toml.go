package merge

import (
	"context"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// expression is a header or a key with its value.
type expression struct {
	kind unstable.Kind
	key  string
	line int
}

// outlineTOML gives the keys before the first header a table of their own, so that no merge puts one behind a header.
func outlineTOML(_ context.Context, text string) *entry {
	all, ok := expressionsOf(text)
	if !ok {
		return nil
	}
	s := source{linesOf(text), "#"}
	top := leadingValues(all)
	groups := groupTables(all[len(top):])
	end := len(s.lines) // of the keys without a table
	if len(groups) > 0 {
		first := 0
		if len(top) > 0 {
			first = top[len(top)-1].line + 1
		}
		end = s.commentsAbove(groups[0][0].line, first, 0)
	}
	values := &entry{body: s.text(0, end), isUnnamed: true}
	s.outlineTable(values, top, 0, end)
	tables := &entry{name: "tables", body: s.text(end, len(s.lines)), kind: mapping, isUnnamed: true}
	s.divide(tables, end, len(s.lines), firstLines(groups), func(n int, table *entry, from, to int) {
		header := groups[n][0]
		table.name = header.key
		if header.kind == unstable.Table {
			s.outlineTable(table, groups[n][1:], from, to)
		} else {
			s.outlineArray(table, groups[n], from, to)
		}
	})
	return &entry{kind: mapping, body: text, children: []*entry{values, tables}}
}

func expressionsOf(text string) (all []expression, ok bool) {
	var parser unstable.Parser
	parser.Reset([]byte(text))
	line := 0
	counted := 0
	for parser.NextExpression() {
		node := parser.Expression()
		var parts []string
		for keys := node.Key(); keys.Next(); {
			offset := int(keys.Node().Raw.Offset)
			line += strings.Count(text[counted:offset], "\n")
			counted = offset
			parts = append(parts, string(keys.Node().Data))
		}
		all = append(all, expression{node.Kind, strings.Join(parts, "."), line})
	}
	return all, parser.Error() == nil
}

func leadingValues(all []expression) []expression {
	for n, x := range all {
		if x.kind != unstable.KeyValue {
			return all[:n]
		}
	}
	return all
}

// groupTables divides expressions that begin with a header into tables, and arrays of tables with all that is in them.
func groupTables(all []expression) [][]expression {
	return splitBefore(all, func(header, x expression) bool {
		isInArray := header.kind == unstable.ArrayTable && strings.HasPrefix(x.key+".", header.key+".")
		return x.kind != unstable.KeyValue && !isInArray
	})
}

func firstLines(groups [][]expression) (lines []int) {
	for _, group := range groups {
		lines = append(lines, group[0].line)
	}
	return lines
}

func (s source) outlineTable(e *entry, values []expression, from, to int) {
	var starts []int
	for _, x := range values {
		starts = append(starts, x.line)
	}
	e.kind = mapping
	s.divide(e, from, to, starts, func(n int, child *entry, _, _ int) { child.name = values[n].key })
}

// outlineArray leaves an item with tables of its own undivided.
func (s source) outlineArray(e *entry, all []expression, from, to int) {
	items := splitBefore(all, func(header, x expression) bool { return x.kind == header.kind && x.key == header.key })
	e.kind = list
	s.divide(e, from, to, firstLines(items), func(n int, item *entry, from, to int) {
		if values := items[n][1:]; len(leadingValues(values)) == len(values) {
			s.outlineTable(item, values, from, to)
		}
	})
}
