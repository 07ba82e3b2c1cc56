package merge

import "regexp"

// indexed divides a key such as routes[0].id into the list, the index and the rest.
var indexed = regexp.MustCompile(`^(.*?)\[(\d+)\]\.?(.*)$`)

// withLists joins the consecutive keys of a list, so that an edit does not follow its index to another item. They have
// an indentation in YAML.
func withLists(properties []*entry, indent int) (joined []*entry) {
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
				item = collectionOf(mapping, "", withLists(members, indent), indent)
			}
			item.hasIndex = true
			items = append(items, item)
		}
		joined = append(joined, collectionOf(list, name[1], items, indent))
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
func collectionOf(k kind, name string, children []*entry, indent int) *entry {
	e := &entry{kind: k, name: name, before: children[0].before, children: children, indent: indent}
	children[0].before = ""
	e.body = join(children, "")
	return e
}

var index = regexp.MustCompile(`\[\d+\]`)

// withoutIndexes returns what stays the same in the text of an item that moves.
func withoutIndexes(text string) string { return index.ReplaceAllLiteralString(text, "") }
