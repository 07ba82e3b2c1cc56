package appconfig

import (
	"github.com/google/btree"

	"rollcall/naming"
)

// sortedEntries is a set of entries in the order of their keys. It is a tree, because an import would otherwise move
// all entries for each new one.
type sortedEntries struct {
	tree   *btree.BTreeG[*entry]
	counts map[string]int // by namespace
}

func newSortedEntries() *sortedEntries {
	const degree = 32
	less := func(a, b *entry) bool { return a.key.Compare(b.key) < 0 }
	return &sortedEntries{btree.NewG(degree, less), make(map[string]int)}
}

// set adds an entry, or removes it.
func (s *sortedEntries) set(e *entry, member bool) {
	before := s.tree.Len()
	if member {
		s.tree.ReplaceOrInsert(e)
	} else {
		s.tree.Delete(e)
	}
	s.counts[e.key.Namespace] += s.tree.Len() - before
	if s.counts[e.key.Namespace] == 0 {
		delete(s.counts, e.key.Namespace)
	}
}

// count returns the number of entries in a namespace; in all of them if it is empty.
func (s *sortedEntries) count(namespace string) int {
	if namespace == "" {
		return s.tree.Len()
	}
	return s.counts[namespace]
}

// keys returns at most limit keys of a namespace, or of all if it is empty. They begin after a key, or at an offset.
func (s *sortedEntries) keys(namespace string, after naming.ServiceKey, offset, limit int) (keys []naming.ServiceKey) {
	if after.Namespace < namespace {
		after = naming.ServiceKey{Namespace: namespace}
	}
	s.tree.AscendGreaterOrEqual(&entry{key: after}, func(e *entry) bool {
		switch {
		case offset > 0: // without reading the entry
			offset--
		case len(keys) >= limit, namespace != "" && e.key.Namespace != namespace:
			return false
		case e.key != after:
			keys = append(keys, e.key)
		}
		return true
	})
	return keys
}
