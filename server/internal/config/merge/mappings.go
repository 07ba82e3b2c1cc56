package merge

import (
	"cmp"
	"slices"
	"strings"
)

// entry merges the versions of an entry, each of which may be absent. The result has at most one element.
func (m *merger) entry(key string, base, mine, theirs *entry) []*entry {
	isDoubted := m.doubted.touches(key)
	switch {
	case mine.text() == theirs.text(), !isDoubted && theirs.text() == base.text():
		return present(mine)
	case !isDoubted && mine.text() == base.text():
		return present(theirs)
	case mine == nil || theirs == nil:
		// Removing an entry can change the spaces before its neighbour.
		isOnlyReformatted := base != nil && sameWords(base.text(), cmp.Or(mine, theirs).text())
		if isOnlyReformatted && !isDoubted {
			return nil
		}
		return m.chooseEntries(key, present(mine), present(theirs), nil, "")
	}
	base = cmp.Or(base, new(entry))
	return []*entry{{
		before: m.comments(key, base.before, mine.before, theirs.before),
		body:   m.body(key, base, mine, theirs),
		after:  m.comments(key, base.after, mine.after, theirs.after),
	}}
}

// entryDoubting is [merger.entry] with other doubted keys.
func (m *merger) entryDoubting(keys keySet, key string, base, mine, theirs *entry) []*entry {
	defer m.doubt(keys)()
	return m.entry(key, base, mine, theirs)
}

// doubt replaces the doubted keys until the returned function is called.
func (m *merger) doubt(keys keySet) (restore func()) {
	outer := m.doubted
	m.doubted = keys
	return func() { m.doubted = outer }
}

func present(e *entry) []*entry {
	if e == nil {
		return nil
	}
	return []*entry{e}
}

// sameWords also ignores the spaces within a value. The check by key finds a change of those.
func sameWords(a, b string) bool { return withoutSpaces(a) == withoutSpaces(b) }

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }

// chooseEntries records a conflict between entries, and returns those of its choice. both may be nil.
func (m *merger) chooseEntries(key string, mine, theirs, both []*entry, separator string) []*entry {
	m.contested = append(m.contested, key)
	c := Conflict{Key: key, Mine: join(mine, separator), Theirs: join(theirs, separator), Both: join(both, separator)}
	return map[Choice][]*entry{Mine: mine, Theirs: theirs, Both: both}[m.decide(c)]
}

// comments merges the text around a value. A change of the spaces alone is no reason for a conflict.
func (m *merger) comments(key, base, mine, theirs string) string {
	if text, ok := oneSided(base, mine, theirs); ok {
		return text
	}
	switch {
	case sameWords(mine, base), sameWords(mine, theirs):
		return theirs
	case sameWords(theirs, base):
		return mine
	}
	return m.lines(key, Versions{base, mine, theirs}, false)
}

func (m *merger) body(key string, base, mine, theirs *entry) string {
	text, isOneSided := oneSided(base.body, mine.body, theirs.body)
	if mine.body == theirs.body || (isOneSided && !m.doubted.touches(key)) {
		return text
	}
	if mine.kind == value || mine.kind != theirs.kind {
		if !m.doubted.touches(key) && sameWords(mine.body, base.body) {
			return theirs.body
		}
		if !m.doubted.touches(key) && sameWords(theirs.body, base.body) {
			return mine.body
		}
		m.contested = append(m.contested, key)
		return m.choose(Conflict{Key: key, Mine: mine.body, Theirs: theirs.body})
	}
	if base.kind != mine.kind { // both sides have begun the collection
		base = &entry{indent: mine.indent + mine.shift}
	}
	indent := changed(base.indent+base.shift, mine.indent+mine.shift, theirs.indent+theirs.shift)
	aligned := func(e *entry) []*entry { return shifted(e.children, indent-e.indent) }
	head := m.comments(key, base.head, mine.head, theirs.head)
	var children []*entry
	if mine.kind == list {
		children = m.items(key, aligned(base), aligned(mine), aligned(theirs), mine.separator)
	} else {
		children = m.members(key, aligned(base), aligned(mine), aligned(theirs))
	}
	text = head + join(children, mine.separator) + m.comments(key, base.tail, mine.tail, theirs.tail)
	return withDash(text, mine.dash)
}

// members merges the children of a mapping by name.
func (m *merger) members(key string, base, mine, theirs []*entry) (merged []*entry) {
	var names [3][]string
	versions := make(map[string][3]*entry)
	for side, entries := range [][]*entry{base, mine, theirs} {
		names[side] = identities(entries)
		for n, name := range names[side] {
			v := versions[name]
			v[side] = entries[n]
			versions[name] = v
		}
	}
	isShared := func(name string) bool { return versions[name][1] != nil && versions[name][2] != nil }
	isOld := func(name string) bool { return isShared(name) && versions[name][0] != nil }
	leader := names[2]
	if slices.Equal(only(names[0], isOld), only(names[2], isOld)) { // they have moved nothing
		leader = names[1]
	}
	scattered := scatteredLists(base, mine, theirs)
	for _, name := range interleave(only(leader, isShared), isShared, names[2], names[1]) {
		v := versions[name]
		e := cmp.Or(v[1], v[2])
		doubted := m.doubted
		if scattered[e.name] {
			doubted = keySetOf([]string{e.keyIn(key)})
		}
		merged = append(merged, m.entryDoubting(doubted, e.keyIn(key), v[0], v[1], v[2])...)
	}
	return merged
}

// scatteredLists returns the names of the lists that both sides have changed, and whose items stand at several places
// of a mapping. A change of one part can move the items of another.
func scatteredLists(versions ...[]*entry) map[string]bool {
	parts := make(map[string][3][]*entry)
	for side, entries := range versions {
		for _, e := range entries {
			if e.kind == list {
				p := parts[e.name]
				p[side] = append(p[side], e)
				parts[e.name] = p
			}
		}
	}
	scattered := make(map[string]bool)
	for name, p := range parts {
		_, isOneSided := oneSided(join(p[0], ""), join(p[1], ""), join(p[2], ""))
		scattered[name] = !isOneSided && max(len(p[0]), len(p[1]), len(p[2])) > 1
	}
	return scattered
}

func only(names []string, keep func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !keep(name) })
}

// interleave puts each name that only one side has behind the shared name that it follows there.
func interleave(shared []string, isShared func(string) bool, sides ...[]string) []string {
	followers := make(map[string][]string) // by shared name; empty: the start
	for _, side := range sides {
		previous := ""
		for _, name := range side {
			if isShared(name) {
				previous = name
			} else {
				followers[previous] = append(followers[previous], name)
			}
		}
	}
	all := followers[""]
	for _, name := range shared {
		all = append(append(all, name), followers[name]...)
	}
	return all
}
