package registry

import "github.com/google/btree"

// sizeKB returns about the memory that the instances of a service take.
func (e entry) sizeKB() int64 { return int64(e.instances)*instanceKB + int64(e.metadataKB) }

// sized is a service in the order by size. It is smaller than an entry.
type sized struct {
	kb   int64
	in   *counted
	name string
}

func (s sized) entry() entry { return entry{in: s.in, name: s.name} }

func (s sized) before(o sized) bool {
	if s.kb != o.kb {
		return s.kb > o.kb
	}
	return s.entry().before(o.entry())
}

// sizes has the services that take memory, the largest first, then in the order of their keys.
type sizes struct{ tree *btree.BTreeG[sized] }

// update is called when an entry replaces another one. A missing entry is the zero value.
func (s sizes) update(old, e entry) {
	if old.sizeKB() == e.sizeKB() {
		return
	}
	if old.sizeKB() > 0 {
		s.tree.Delete(sized{old.sizeKB(), old.in, old.name})
	}
	if e.sizeKB() > 0 {
		s.tree.ReplaceOrInsert(sized{e.sizeKB(), e.in, e.name})
	}
}

// largest returns at most limit services in the order by size.
func (x *index) largest(limit int) (out []Position) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.sizes.tree.Ascend(func(s sized) bool {
		if len(out) < limit {
			out = append(out, Position{s.kb, s.entry().key()})
		}
		return len(out) < limit
	})
	return out
}
