package merge

import (
	"fmt"
	"strings"
)

// items merges the children of a list.
func (m *merger) items(key string, base, mine, theirs []*entry, separator string) (merged []*entry) {
	byFirstMember := hasDistinctNames(base, firstMember) && hasDistinctNames(mine, firstMember) &&
		hasDistinctNames(theirs, firstMember)
	nameOf := wholeItem
	if byFirstMember {
		nameOf = firstMember
	}
	base, mine, theirs = named(base, nameOf), named(mine, nameOf), named(theirs, nameOf)
	inPlace := keepsPositions(base, mine) && keepsPositions(base, theirs)
	n := 0
	for ; n < min(len(base), len(mine), len(theirs)); n++ {
		isSameItem := mine[n].name == base[n].name && theirs[n].name == base[n].name
		if !isSameItem && !inPlace {
			break
		}
		if !isSameItem && byFirstMember { // an edit of the old item must not end up in its replacement
			mine[n].kind = value
		}
		merged = append(merged, m.entry(fmt.Sprintf("%s[%d]", key, n), base[n], mine[n], theirs[n])...)
	}
	return append(merged, m.rest(key, base[n:], mine[n:], theirs[n:], separator)...)
}

// rest merges the items whose positions, and so keys, a side has changed.
func (m *merger) rest(key string, base, mine, theirs []*entry, separator string) []*entry {
	baseText, myText, theirText := join(base, separator), join(mine, separator), join(theirs, separator)
	isDoubted := m.doubted.touches(key)
	switch {
	case myText == theirText, !isDoubted && theirText == baseText:
		return mine
	case !isDoubted && myText == baseText:
		return theirs
	}
	byName := new(merger)
	both := byName.members(key, base, mine, theirs)
	nameOf := func(e *entry) string { return e.name }
	isUnambiguous := hasDistinctNames(base, nameOf) && hasDistinctNames(mine, nameOf) && hasDistinctNames(theirs, nameOf)
	// Without names, an item that both have edited looks like two new ones.
	hasReplacements := replacesItem(base, mine) && replacesItem(base, theirs)
	if len(byName.conflicts) > 0 || !isUnambiguous || hasReplacements {
		both = nil
	}
	return m.chooseEntries(key, mine, theirs, both, separator)
}

// firstMember names an item by its first key and value, such as the ID of a route; empty if it has none.
func firstMember(e *entry) string {
	if e.kind != mapping || len(e.children) == 0 {
		return ""
	}
	return wholeItem(e.children[0])
}

func wholeItem(e *entry) string { return strings.Join(strings.Fields(e.body), " ") }

func hasDistinctNames(items []*entry, nameOf func(*entry) string) bool {
	seen := map[string]bool{"": true}
	for _, e := range items {
		name := nameOf(e)
		if seen[name] {
			return false
		}
		seen[name] = true
	}
	return true
}

// named returns copies of items that have names.
func named(items []*entry, nameOf func(*entry) string) []*entry {
	copies := make([]*entry, len(items))
	for n, e := range items {
		copies[n] = new(*e)
		copies[n].name = nameOf(e)
	}
	return copies
}

func namesOf(items []*entry) map[string]bool {
	names := make(map[string]bool)
	for _, e := range items {
		names[e.name] = true
	}
	return names
}

// keepsPositions reports whether a side has only edited or replaced items.
func keepsPositions(base, side []*entry) bool {
	if len(side) != len(base) {
		return false
	}
	old := namesOf(base)
	for n, e := range side {
		if e.name != base[n].name && old[e.name] {
			return false
		}
	}
	return true
}

// replacesItem reports whether a side lacks an item of the base.
func replacesItem(base, side []*entry) bool {
	kept := namesOf(side)
	for _, e := range base {
		if !kept[e.name] {
			return true
		}
	}
	return false
}
