package consistency

import (
	"cmp"
	"hash/maphash"
	"strings"
	"sync/atomic"
	"weak"

	"github.com/google/btree"

	"rollcall/naming"
)

// maxScanned is the number of instances up to which a service has no indexes. A scan then costs about as much as a lookup.
const maxScanned = 64

// indexes spare the readers of a large service a visit to all its instances. The first reader that needs one builds it
// under the read lock, so a service that nobody inspects costs its writers no time and no memory.
type indexes struct {
	addresses atomic.Pointer[btree.BTreeG[slot]]   // writers keep it current
	sorted    atomic.Pointer[weak.Pointer[sorted]] // writers discard it, and so does the garbage collector
}

// sorted has the instances of a service as [naming.Service] shows them. It is immutable.
type sorted struct {
	instances []*naming.Registration
	lives     []naming.Life
}

// slot is the position of a record among those of its publisher, which can be thousands.
type slot struct {
	address   uint32 // see hashOf; different addresses can have the same
	at        int32
	publisher string
}

var addressSeed = maphash.MakeSeed() //nolint:gochecknoglobals // a constant of the process

// hashOf is the same for all spellings of an address.
func hashOf(ip string, port int) uint32 {
	return uint32(maphash.String(addressSeed, naming.CanonicalHost(ip))) + uint32(port) //nolint:gosec // a hash may overflow
}

func slotOf(publisher string, records []record, at int) slot {
	i := records[at].instance
	return slot{hashOf(i.IP, i.Port), int32(at), publisher} //nolint:gosec // a batch is far smaller
}

func (a slot) before(b slot) bool {
	if a.address != b.address {
		return a.address < b.address
	}
	return cmp.Or(strings.Compare(a.publisher, b.publisher), cmp.Compare(a.at, b.at)) < 0
}

// reindex brings the indexes up to a publisher's new records. Call it before the count of instances changes.
func (s *service) reindex(publisher string, old, records []record) {
	switch size := s.instances + len(records) - len(old); {
	case size <= maxScanned/2: // a size around the limit must not build the index again and again
		s.indexes = nil
	case size > maxScanned && s.indexes == nil:
		s.indexes = new(indexes)
	}
	if s.indexes == nil {
		return
	}
	s.indexes.sorted.Store(nil)
	tree := s.indexes.addresses.Load()
	for n := 0; tree != nil && n < max(len(old), len(records)); n++ {
		if n < min(len(old), len(records)) && old[n].instance.Key() == records[n].instance.Key() {
			continue
		}
		if n < len(old) {
			tree.Delete(slotOf(publisher, old, n))
		}
		if n < len(records) {
			tree.ReplaceOrInsert(slotOf(publisher, records, n))
		}
	}
}

// indexed calls fn with the records at an address, and rarely with others. The service must have indexes.
func (s *service) indexed(ip string, port int, fn func(publisher string, r record)) {
	tree := s.indexes.addresses.Load()
	if tree == nil {
		const degree = 32
		tree = btree.NewG(degree, slot.before)
		for publisher, records := range s.publishers {
			for n := range records {
				tree.ReplaceOrInsert(slotOf(publisher, records, n))
			}
		}
		s.indexes.addresses.Store(tree) // another reader may have built an equal one
	}
	address := hashOf(ip, port)
	tree.AscendGreaterOrEqual(slot{address: address}, func(found slot) bool {
		if found.address == address {
			fn(found.publisher, s.publishers[found.publisher][found.at])
		}
		return found.address == address
	})
}

// lastSorted returns what a reader has sorted since the last change; nil: nothing.
func (s *service) lastSorted() *sorted {
	if s.indexes == nil {
		return nil
	}
	if last := s.indexes.sorted.Load(); last != nil {
		return last.Value()
	}
	return nil
}
