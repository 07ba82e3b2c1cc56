package naming

import (
	"encoding/binary"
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

// cut reads the first entry of a list that has one, and returns the others.
func (p packed) cut(e *entry) (rest packed) {
	length, p := p.cutLength()
	e.Key = string(p[:length])
	length, p = p[length:].cutLength()
	e.removed = length == 0
	length = max(length-1, 0)
	e.Value = string(p[:length])
	return p[length:]
}

// cutLength is [binary.Uvarint] for a string.
func (p packed) cutLength() (length int, rest packed) {
	if p[0] < 0x80 { // nearly always
		return int(p[0]), p[1:]
	}
	for n := 0; ; n++ {
		length |= int(p[n]&0x7f) << (7 * n)
		if p[n] < 0x80 {
			return length, p[n+1:]
		}
	}
}

func (p packed) find(key string) (e entry, found bool) {
	for p != "" {
		p = p.cut(&e)
		if e.Key == key {
			return e, true
		}
	}
	return entry{}, false
}

// appendDifference appends the entries that turn one list into another.
func appendDifference(b []byte, from, to packed) []byte {
	for from != "" || to != "" {
		var old, now entry
		afterOld := from.cutIfAny(&old)
		afterNow := to.cutIfAny(&now)
		switch {
		case to == "" || (from != "" && old.Key < now.Key):
			b = entry{Pair: Pair{Key: old.Key}, removed: true}.appendTo(b)
			from = afterOld
		case from == "" || now.Key < old.Key:
			b = now.appendTo(b)
			to = afterNow
		default:
			if now != old {
				b = now.appendTo(b)
			}
			from = afterOld
			to = afterNow
		}
	}
	return b
}

func (p packed) cutIfAny(e *entry) (rest packed) {
	if p == "" {
		return ""
	}
	return p.cut(e)
}
