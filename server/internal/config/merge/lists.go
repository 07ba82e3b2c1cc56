package merge

import (
	"fmt"
	"slices"
)

// items merges the children of a list.
func (m *merger) items(key string, base, mine, theirs []*entry, separator string) (merged []*entry) {
	byFirstMember := hasDistinctNames(base, firstMember) && hasDistinctNames(mine, firstMember) &&
		hasDistinctNames(theirs, firstMember)
	nameOf := wholeItem
	if byFirstMember {
		nameOf = firstMember
	}
	base = named(base, nameOf)
	mine = named(mine, nameOf)
	theirs = named(theirs, nameOf)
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
	return append(merged, m.rest(key, n, base[n:], mine[n:], theirs[n:], separator)...)
}

// rest merges the items from a position on, whose positions, and so keys, a side has changed.
func (m *merger) rest(key string, position int, base, mine, theirs []*entry, separator string) []*entry {
	baseText := join(base, separator)
	myText := join(mine, separator)
	theirText := join(theirs, separator)
	isDoubted := m.doubted.touches(key)
	switch {
	case myText == theirText, !isDoubted && theirText == baseText:
		return mine
	case !isDoubted && myText == baseText:
		return theirs
	}
	nameOf := func(e *entry) string { return e.name }
	isUnambiguous := hasDistinctNames(base, nameOf) && hasDistinctNames(mine, nameOf) && hasDistinctNames(theirs, nameOf)
	// Items that contain their positions would need new ones.
	isMovable := !slices.ContainsFunc(slices.Concat(mine, theirs), func(e *entry) bool { return e.hasIndex })
	if !isUnambiguous || !isMovable {
		return m.chooseEntries(key, mine, theirs, nil, separator)
	}
	old := byName(base)
	my := byName(mine)
	their := byName(theirs)
	myShared := slices.DeleteFunc(slices.Clone(mine), func(e *entry) bool { return their[e.name] == nil })
	theirShared := slices.DeleteFunc(slices.Clone(theirs), func(e *entry) bool { return my[e.name] == nil })
	if !slices.EqualFunc(myShared, theirShared, func(a, b *entry) bool { return a.name == b.name }) {
		reordering := new(merger)
		both := reordering.members(key, base, mine, theirs)
		if len(reordering.conflicts) == 0 {
			return m.chooseEntries(key, mine, theirs, both, separator)
		}
		// One conflict for all items would leave no choice that has the other edits of both sides.
		for _, e := range mine {
			e.kind = value // an item has no position that could name it, so its conflict shows all of it
		}
		defer m.doubt(keySet{})()
		return m.members(key, base, mine, theirs)
	}

	// An item that both sides have replaced may be one that both have edited.
	isReplaced := func(e *entry) bool { return my[e.name] == nil && their[e.name] == nil }
	g := gaps{key: key, separator: separator, old: old, isDoubted: isDoubted}
	g.mayRepeat = slices.ContainsFunc(base, isReplaced)
	// The name shows which item this is, so only the gaps are doubted. Without any, both sides have the same positions.
	var doubted keySet
	if len(mine) == len(myShared) && len(theirs) == len(myShared) {
		doubted = m.doubted
	}
	var merged []*entry
	for _, shared := range myShared {
		i := slices.Index(mine, shared)
		j := slices.Index(theirs, their[shared.name])
		merged = append(merged, m.gap(g, mine[:i], theirs[:j])...)
		position += i
		itemKey := fmt.Sprintf("%s[%d]", key, position)
		merged = append(merged, m.entryDoubting(doubted, itemKey, old[shared.name], shared, theirs[j])...)
		position++
		mine = mine[i+1:]
		theirs = theirs[j+1:]
	}
	return append(merged, m.gap(g, mine, theirs)...)
}

// gaps describes the places of a list between the items that both sides have.
type gaps struct {
	key, separator string
	old            map[string]*entry // the items of the base
	isDoubted      bool
	mayRepeat      bool // new items of the two sides may be versions of one
}

// gap merges items that the other side has removed, or has never had.
func (m *merger) gap(g gaps, mine, theirs []*entry) []*entry {
	isOld := func(e *entry) bool { return g.old[e.name] != nil }
	isEdited := func(e *entry) bool { return isOld(e) && !sameWords(e.text(), g.old[e.name].text()) }
	myNew := slices.DeleteFunc(slices.Clone(mine), isOld)
	theirNew := slices.DeleteFunc(slices.Clone(theirs), isOld)
	both := slices.Concat(theirNew, myNew)
	bothAdd := len(myNew) > 0 && len(theirNew) > 0
	losesEdit := slices.ContainsFunc(slices.Concat(mine, theirs), isEdited)
	needsDecision := bothAdd || losesEdit || (g.isDoubted && len(mine)+len(theirs) > 0)
	if !needsDecision {
		return both
	}
	isOneSide := slices.Equal(both, mine) || slices.Equal(both, theirs)
	if losesEdit || isOneSide || (bothAdd && g.mayRepeat) {
		both = nil
	}
	return m.chooseEntries(g.key, mine, theirs, both, g.separator)
}

// firstMember names an item by its first key and value, such as the ID of a route; empty if it has none.
func firstMember(e *entry) string {
	if e.kind != mapping || len(e.children) == 0 {
		return ""
	}
	return wholeItem(e.children[0])
}

func wholeItem(e *entry) string { return withoutSpaces(withoutIndexes(e.body)) }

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
		copies[n].isUnnamed = true
	}
	return copies
}

func byName(items []*entry) map[string]*entry {
	found := make(map[string]*entry)
	for _, e := range items {
		found[e.name] = e
	}
	return found
}

// keepsPositions reports whether a side has only edited or replaced items.
func keepsPositions(base, side []*entry) bool {
	if len(side) != len(base) {
		return false
	}
	old := byName(base)
	for n, e := range side {
		if e.name != base[n].name && old[e.name] != nil {
			return false
		}
	}
	return true
}
