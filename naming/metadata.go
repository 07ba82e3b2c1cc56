package naming

import (
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
)

// Metadata is the metadata of a [Registration]. It is immutable, and the zero value has no entries.
//
// A map of the twenty entries that Dubbo sends takes 1.5 KB, although all but two of them are equal within a service.
// So the entries are packed into a string that the instances of a service share, and each instance stores only its
// differences from that string; see [Metadata.Sharing].
type Metadata struct {
	_      [0]func() // equal entries can have different layers, so == must not compile
	layers *layers   // nil: no entries
}

type layers struct {
	common packed
	own    packed // the entries that differ from common
}

// Pair is an entry of metadata.
type Pair struct{ Key, Value string }

// MetadataOf returns the metadata with the entries of a map.
func MetadataOf(entries map[string]string) Metadata {
	pairs := make([]Pair, 0, usualPairs)
	for key, value := range entries {
		pairs = append(pairs, Pair{key, value})
	}
	return PackMetadata(pairs)
}

// PackMetadata returns the metadata with some entries. Of those with one key, the last one counts. It reorders the
// slice, and keeps nothing of it.
func PackMetadata(pairs []Pair) Metadata {
	if len(pairs) == 0 {
		return Metadata{}
	}
	slices.SortStableFunc(pairs, func(a, b Pair) int { return strings.Compare(a.Key, b.Key) })
	b := make([]byte, 0, DefaultMetadataLimit)
	for n, p := range pairs {
		if n+1 == len(pairs) || pairs[n+1].Key != p.Key {
			b = entry{Pair: p}.appendTo(b)
		}
	}
	return Metadata{layers: &layers{common: packed(b)}}
}

// Lookup returns the value of a key, and whether there is one.
func (m Metadata) Lookup(key string) (value string, found bool) {
	if m.layers == nil {
		return "", false
	}
	e, found := m.layers.own.find(key)
	if !found {
		e, found = m.layers.common.find(key)
	}
	return e.Value, found && !e.removed
}

// Get returns the value of a key, or "".
func (m Metadata) Get(key string) string {
	value, _ := m.Lookup(key)
	return value
}

// IsZero reports whether there are no entries.
func (m Metadata) IsZero() bool { return m.layers == nil }

// Len counts the entries.
func (m Metadata) Len() (n int) {
	for range m.All() {
		n++
	}
	return n
}

// Size returns the length of all keys and values, in bytes.
func (m Metadata) Size() (bytes int) {
	for key, value := range m.All() {
		bytes += len(key) + len(value)
	}
	return bytes
}

// All iterates over the entries in the order of their keys.
func (m Metadata) All() iter.Seq2[string, string] {
	// With a method value in its place, the variables of the caller's loop would move to the heap.
	return func(yield func(key, value string) bool) { m.layers.each(yield) }
}

func (l *layers) each(yield func(key, value string) bool) {
	if l == nil {
		return
	}
	common := l.common
	for rest := l.own; rest != ""; {
		var own entry
		rest = rest.cut(&own)
		for common != "" {
			var e entry
			next := common.cut(&e)
			if e.Key > own.Key {
				break
			}
			common = next
			if e.Key != own.Key && !yield(e.Key, e.Value) {
				return
			}
		}
		if !own.removed && !yield(own.Key, own.Value) {
			return
		}
	}
	for common != "" {
		var e entry
		common = common.cut(&e)
		if !yield(e.Key, e.Value) {
			return
		}
	}
}

// Map returns the entries in a new map, or nil if there are none.
func (m Metadata) Map() map[string]string {
	if m.layers == nil {
		return nil
	}
	entries := make(map[string]string, m.Len())
	maps.Insert(entries, m.All())
	return entries
}

// Equal reports whether both have the same entries.
func (m Metadata) Equal(o Metadata) bool {
	switch {
	case m.layers == nil || o.layers == nil:
		return m.layers == o.layers
	case m.layers.common == o.layers.common:
		return m.layers.own == o.layers.own
	case m.layers.own == "" && o.layers.own == "":
		return false
	}
	return slices.Equal(m.appendPairs(make([]Pair, 0, usualPairs)), o.appendPairs(make([]Pair, 0, usualPairs)))
}

// With returns the metadata with some entries added or replaced.
func (m Metadata) With(entries map[string]string) Metadata {
	pairs := m.appendPairs(make([]Pair, 0, usualPairs))
	for key, value := range entries {
		pairs = append(pairs, Pair{key, value})
	}
	return PackMetadata(pairs).Sharing(m)
}

// Without returns the metadata without the keys for which remove is true.
func (m Metadata) Without(remove func(key string) bool) Metadata {
	pairs := m.appendPairs(make([]Pair, 0, usualPairs))
	pairs = slices.DeleteFunc(pairs, func(p Pair) bool { return remove(p.Key) })
	return PackMetadata(pairs).Sharing(m)
}

// usualPairs is a number of entries that most instances stay below. A slice of that size is on the stack.
const usualPairs = 32

func (m Metadata) appendPairs(pairs []Pair) []Pair {
	for key, value := range m.All() {
		pairs = append(pairs, Pair{key, value})
	}
	return pairs
}

// Sharing returns the same entries in less memory, if they are similar to those of other.
func (m Metadata) Sharing(other Metadata) Metadata {
	switch {
	case m.layers == nil || other.layers == nil:
		return m
	case m.Equal(other):
		return other
	case m.layers.own != "": // it shares already
		return m
	}
	common := other.layers.common
	own := appendDifference(make([]byte, 0, DefaultMetadataLimit), common, m.layers.common)
	const leastSaving = 16 // the sizes of allocations rise in such steps
	if len(m.layers.common)-len(own) < leastSaving {
		return m
	}
	// After a new release, each instance would repeat what the release has changed. Those that follow share m instead.
	repeated := len(own) - len(appendDifference(nil, other.layers.own, packed(own)))
	if repeated > len(m.layers.common)/8 {
		return m
	}
	return Metadata{layers: &layers{common, packed(own)}}
}

// String returns the entries as a map is printed.
func (m Metadata) String() string { return fmt.Sprint(m.Map()) }

// MarshalJSON writes the entries as a map is written.
func (m Metadata) MarshalJSON() ([]byte, error) { return json.Marshal(m.Map()) }

// UnmarshalJSON reads an object of strings.
func (m *Metadata) UnmarshalJSON(b []byte) error {
	var entries map[string]string
	err := json.Unmarshal(b, &entries)
	*m = MetadataOf(entries)
	return err
}
