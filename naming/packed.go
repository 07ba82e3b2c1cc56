package naming

import (
	"encoding/binary"
	"strings"
)

// packed is a list of entries in the order of their keys. An entry is the length of its key, the key, the length of its
// value plus one, and the value. The lengths are varints. The format exists only in memory.
type packed string

// entry is a pair, or the removal of a key from another list.
type entry struct {
	Pair
	removed bool // written as a length of 0
}

func (e entry) appendTo(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(e.Key)))
	b = append(b, e.Key...)
	if e.removed {
		return append(b, 0)
	}
	b = binary.AppendUvarint(b, uint64(len(e.Value))+1)
	return append(b, e.Value...)
}

// cut returns the first entry and the others. Both are zero for an empty list.
func (p packed) cut() (e entry, rest packed) {
	if p == "" {
		return e, ""
	}
	length, p := p.cutLength()
	e.Key = string(p[:length])
	length, p = p[length:].cutLength()
	if length == 0 {
		e.removed = true
		return e, p
	}
	e.Value = string(p[:length-1])
	return e, p[length-1:]
}

// cutLength is [binary.Uvarint] for a string.
func (p packed) cutLength() (length int, rest packed) {
	for n := 0; ; n++ {
		length |= int(p[n]&0x7f) << (7 * n)
		if p[n] < 0x80 {
			return length, p[n+1:]
		}
	}
}

func (p packed) find(key string) (e entry, found bool) {
	for p != "" {
		e, p = p.cut()
		if e.Key == key {
			return e, true
		}
	}
	return entry{}, false
}

// compareFirst compares the keys of the first entries of two lists. An empty list comes last.
func compareFirst(a packed, firstOfA entry, b packed, firstOfB entry) int {
	switch {
	case b == "":
		return -1
	case a == "":
		return 1
	}
	return strings.Compare(firstOfA.Key, firstOfB.Key)
}

// appendDifference appends the entries that turn one list into another.
func appendDifference(b []byte, from, to packed) []byte {
	for from != "" || to != "" {
		old, afterOld := from.cut()
		now, afterNow := to.cut()
		order := compareFirst(from, old, to, now)
		switch {
		case order < 0:
			b = entry{Pair: Pair{Key: old.Key}, removed: true}.appendTo(b)
		case order > 0 || now != old:
			b = now.appendTo(b)
		}
		if order <= 0 {
			from = afterOld
		}
		if order >= 0 {
			to = afterNow
		}
	}
	return b
}
