package consistency

import (
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"
)

// collection has records sorted by name. Each persistent instance has a verdict, so the overhead of
// a small record matters: a map of separate names and values would nearly double its size.
type collection []packedRecord

func (c collection) search(name string) (int, bool) {
	return slices.BinarySearchFunc(c, name, func(r packedRecord, name string) int { return strings.Compare(r.name(), name) })
}

// with stores a record, or removes it if the value is nil.
func (c collection) with(name string, version uint64, value []byte) collection {
	switch n, found := c.search(name); {
	case found && value == nil:
		return slices.Delete(c, n, n+1)
	case found:
		c[n] = pack(name, version, value)
	case value != nil:
		return slices.Insert(c, n, pack(name, version, value))
	}
	return c
}

// packedRecord is a record in one allocation: the length of its name, the name, the version and the
// value. The numbers are varints.
type packedRecord string

func pack(name string, version uint64, value []byte) packedRecord {
	head := append(binary.AppendUvarint(make([]byte, 0, 64), uint64(len(name))), name...)
	return packedRecord(string(binary.AppendUvarint(head, version)) + string(value))
}

func (r packedRecord) name() string {
	length, n := binary.Uvarint(r.bytes())
	return string(r[n:][:length])
}

// content returns the version and the value, which is not nil and must not be modified.
func (r packedRecord) content() (version uint64, value []byte) {
	length, n := binary.Uvarint(r.bytes())
	rest := r.bytes()[n:][length:]
	version, n = binary.Uvarint(rest)
	return version, rest[n:]
}

func (r packedRecord) bytes() []byte {
	return unsafe.Slice(unsafe.StringData(string(r)), len(r)) //nolint:gosec // only read; a copy could have megabytes
}
