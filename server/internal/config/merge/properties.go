package merge

import (
	"context"
	"strings"

	"rollcall/internal/config/syntax"
)

func outlineProperties(ctx context.Context, text string) *entry {
	isSeparator := func(line string) bool { return line == "#---\n" || line == "!---\n" }
	return outlineDocuments(ctx, "properties", source{linesOf(text), "#!"}, isSeparator, func(e *entry, s source) {
		var starts []int
		isContinued := false
		for n, line := range s.lines {
			if !isContinued && s.isBlankOrComment(n) {
				continue
			}
			if !isContinued {
				starts = append(starts, n)
			}
			line = strings.TrimRight(line, "\r\n")
			backslashes := len(line) - len(strings.TrimRight(line, `\`))
			isContinued = backslashes%2 == 1
		}
		e.kind = mapping
		from := 0
		if len(s.lines) > 0 && isSeparator(s.lines[0]) { // it looks like a comment, but belongs to no entry
			from = 1
		}
		s.divide(e, from, len(s.lines), starts, func(_ int, child *entry, _, _ int) {
			if properties, _ := syntax.Flatten(ctx, "properties", child.body); len(properties) > 0 {
				child.name = strings.TrimPrefix(properties[0].Key, profilesOf(properties[0].Key))
			}
		})
		e.head = s.text(0, from) + e.head
		e.children = withLists(e.children, 0)
	})
}
