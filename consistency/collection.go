package consistency

import (
	"encoding/binary"
	"slices"
	"sort"
)

// pageSize limits the bytes of the names and values in a page. A larger record has its own page.
const pageSize = 512

// collection has records sorted by name. Each persistent instance has a verdict, so the overhead of
// a small record matters: one allocation for each would more than double the size.
type collection []page

// entry is a record in a collection. Its value must not be modified.
type entry struct {
	name    string
	version uint64
	value   []byte
}

// pageOf returns the index of the page that a name belongs to. The collection must not be empty.
func (c collection) pageOf(name string) int {
	return sort.Search(len(c)-1, func(n int) bool { return string(c[n+1].firstName()) > name })
}

// get returns the version and the value of a record. The value is nil if there is no such record.
func (c collection) get(name string) (version uint64, value []byte) {
	if len(c) == 0 {
		return 0, nil
	}
	current := make([]byte, 0, 128)
	for p := c[c.pageOf(name)]; len(p) > 0; {
		if current, version, value, p = p.cut(current); string(current) == name {
			return version, value
		}
	}
	return 0, nil
}

// all iterates over the records in the order of their names.
func (c collection) all(yield func(entry) bool) {
	name := make([]byte, 0, 128)
	for _, p := range c {
		for len(p) > 0 {
			var e entry
			name, e.version, e.value, p = p.cut(name)
			if e.name = string(name); !yield(e) {
				return
			}
		}
	}
}

// with stores a record, or removes it if the value is nil.
func (c collection) with(e entry) collection {
	first, end := 0, 0
	if len(c) > 0 {
		first = c.pageOf(e.name)
		end = first + 1
	}
	entries := make([]entry, 0, 32)
	for o := range c[first:end].all {
		if o.name != e.name {
			entries = append(entries, o)
		}
	}
	if e.value != nil {
		entries = slices.Insert(entries, sort.Search(len(entries), func(n int) bool { return entries[n].name > e.name }), e)
	}
	return slices.Replace(c, first, end, paginate(entries)...)
}

// paginate divides sorted records into pages.
func paginate(entries []entry) []page {
	size := 0
	for _, e := range entries {
		size += len(e.name) + len(e.value)
	}
	switch half := len(entries) / 2; {
	case len(entries) == 0:
		return nil
	case half == 0 || size <= pageSize:
		return []page{newPage(entries)}
	default:
		return append(paginate(entries[:half]), paginate(entries[half:])...)
	}
}

// page has one or more records, and is never modified. A record consists of the length of the prefix
// that its name shares with the previous one, the rest of the name, the version and the value. Numbers
// are varints; the name and the value each follow their length.
type page []byte

func newPage(entries []entry) page {
	b, previous := make([]byte, 0, 2*pageSize), ""
	for _, e := range entries {
		shared := 0
		for shared < min(len(previous), len(e.name)) && previous[shared] == e.name[shared] {
			shared++
		}
		b = binary.AppendUvarint(b, uint64(shared))
		b = append(binary.AppendUvarint(b, uint64(len(e.name)-shared)), e.name[shared:]...)
		b = binary.AppendUvarint(b, e.version)
		b = append(binary.AppendUvarint(b, uint64(len(e.value))), e.value...)
		previous = e.name
	}
	return slices.Clone(b) // without spare capacity
}

// cut decodes the first record. It takes the name of the previous record, and overwrites it.
func (p page) cut(previous []byte) (name []byte, version uint64, value []byte, rest page) {
	shared, p := p.cutNumber()
	name, p = p.cutBytes()
	version, p = p.cutNumber()
	value, p = p.cutBytes()
	return append(previous[:shared], name...), version, value, p
}

func (p page) firstName() []byte {
	name, _ := p[1:].cutBytes() // it shares no prefix
	return name
}

func (p page) cutNumber() (uint64, page) {
	number, n := binary.Uvarint(p)
	return number, p[n:]
}

func (p page) cutBytes() ([]byte, page) {
	length, p := p.cutNumber()
	return p[:length:length], p[length:]
}
