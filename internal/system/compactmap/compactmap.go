// Package compactmap deletes from maps that last as long as the process, and whose keys keep changing.
//
// A Go map never shrinks, and constant deletion and insertion make it grow although its length stays the same. With
// strings, integers or pointers as keys it at most doubles. With structs or arrays it keeps growing, because the runtime
// does not reclaim their deleted slots. These functions therefore replace the map with a compact copy now and then.
// The moment is random, so a map needs no counter beside it.
//
// The caller must hold the only reference to the map. A loop that is in progress continues on the old map, so it may
// delete only its current key.
package compactmap

import (
	"maps"
	"math/rand/v2"
)

// On average, a map is copied after a quarter of its entries have been deleted, plus leastDeletions.
const leastDeletions = 256

// Delete removes a key, like the built-in function.
func Delete[M ~map[K]V, K comparable, V any](m *M, key K) {
	before := len(*m)
	delete(*m, key)
	compact(m, before)
}

// DeleteFunc removes the entries for which del returns true, like [maps.DeleteFunc].
func DeleteFunc[M ~map[K]V, K comparable, V any](m *M, del func(K, V) bool) {
	before := len(*m)
	maps.DeleteFunc(*m, del)
	compact(m, before)
}

// compact copies a map with a probability that is proportional to the number of entries that it has just lost.
func compact[M ~map[K]V, K comparable, V any](m *M, before int) {
	if rand.IntN(before/4+leastDeletions) >= before-len(*m) { //nolint:gosec // no secret
		return
	}
	fresh := make(M, len(*m)) // maps.Clone would copy the unused space too
	maps.Copy(fresh, *m)
	*m = fresh
}
