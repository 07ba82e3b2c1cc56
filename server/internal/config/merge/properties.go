package merge

import (
	"context"
	"regexp"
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
		e.children = withLists(e.children)
	})
}

// indexed divides a key such as routes[0].id into the list, the index and the rest.
var indexed = regexp.MustCompile(`^(.*?)\[(\d+)\]\.?(.*)$`)

// withLists joins the consecutive properties of a list, so that an edit does not follow its index to another item.
func withLists(properties []*entry) (joined []*entry) {
	for _, run := range runsOf(properties, 1) {
		name := indexed.FindStringSubmatch(run[0].name)
		if name == nil || len(run[0].name) > comparedBytes { // each index is a level of recursion
			joined = append(joined, run...)
			continue
		}
		var items []*entry
		for _, members := range runsOf(run, 2) {
			for _, member := range members {
				member.name = indexed.FindStringSubmatch(member.name)[3]
			}
			item := members[0]
			if len(members) > 1 || item.name != "" {
				item = collectionOf(mapping, "", withLists(members))
			}
			item.hasIndex = true
			items = append(items, item)
		}
		joined = append(joined, collectionOf(list, name[1], items))
	}
	return joined
}

// runsOf groups consecutive properties whose keys agree in a group of [indexed], or have no index.
func runsOf(properties []*entry, group int) [][]*entry {
	partOf := func(e *entry) string {
		if parts := indexed.FindStringSubmatch(e.name); parts != nil {
			return "[" + parts[group]
		}
		return ""
	}
	return splitBefore(properties, func(first, e *entry) bool { return partOf(first) != partOf(e) })
}

// collectionOf makes the comments before the first child those of the collection.
func collectionOf(k kind, name string, children []*entry) *entry {
	e := &entry{kind: k, name: name, before: children[0].before, children: children}
	children[0].before = ""
	e.body = join(children, "")
	return e
}
