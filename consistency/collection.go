package consistency

import (
	"bytes"
	"slices"
	"strings"

	"rollcall/internal/system/compactmap"
)

// collection has records by name. The lock of the table guards it. A stored value is never
// modified, so readers may keep one after they have released the lock.
type collection map[string]entry

// entry is a record in a collection. Its value may be empty, but is not nil.
type entry struct {
	version uint64
	value   []byte
}

// get returns the version and the value of a record. The value is nil if there is no such record.
func (c collection) get(name string) (version uint64, value []byte) {
	e := c[name]
	return e.version, e.value
}

// with stores a record, or removes it if the value is nil. It copies the name and the value, which
// may be parts of a large buffer. The collection may be nil.
func (c collection) with(name string, version uint64, value []byte) collection {
	if value == nil {
		compactmap.Delete(&c, name)
		return c
	}
	if c == nil {
		c = make(collection)
	}
	c[strings.Clone(name)] = entry{version, slices.Clip(bytes.Clone(value))}
	return c
}
