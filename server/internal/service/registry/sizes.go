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

// keptSizes is the most services that are kept in the order by size. Keeping all would cost each
// registration two operations in a large tree.
const keptSizes = 1024

// sizes has the largest services, the largest first, then in the order of their keys.
type sizes struct {
	tree  *btree.BTreeG[sized] // every service that takes memory and precedes floor
	floor sized                // the last service that was dropped for lack of room; zero: none
}

// update is called when an entry replaces another one. A missing entry is the zero value.
func (s *sizes) update(old, e entry) {
	if old.sizeKB() == e.sizeKB() {
		return
	}
	if item, ok := s.item(old); ok {
		s.tree.Delete(item)
	}
	if item, ok := s.item(e); ok {
		s.tree.ReplaceOrInsert(item)
		if s.tree.Len() > keptSizes {
			s.floor, _ = s.tree.DeleteMax()
		}
	}
}

// item returns an entry as an item, and whether it belongs into the tree.
func (s *sizes) item(e entry) (sized, bool) {
	item := sized{e.sizeKB(), e.in, e.name}
	return item, item.kb > 0 && item.before(s.floor)
}

// largest returns at most limit services in the order by size; limit must not exceed keptSizes. It
// visits all entries only after so many kept services have shrunk that fewer than limit are left.
func (x *index) largest(limit int) (out []Position) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.sizes.tree.Len() < limit && x.sizes.floor.kb > 0 {
		x.sizes.tree.Clear(true)
		x.sizes.floor = sized{}
		x.all.Ascend(func(e entry) bool {
			x.sizes.update(entry{}, e)
			return true
		})
	}
	x.sizes.tree.Ascend(func(s sized) bool {
		if len(out) < limit {
			out = append(out, Position{s.kb, s.entry().key()})
		}
		return len(out) < limit
	})
	return out
}
