package compactmap_test

import (
	"math"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/system/compactmap"
)

// table has values that make it much larger than anything else in the process.
type table map[key][16]int

// key is of a kind whose deleted slots the runtime does not reclaim.
type key struct{ number, parity int }

func keyOf(n int) key { return key{n, n % 2} }

const length = 2000

func liveHeap() int {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc) //nolint:gosec // a few megabytes
}

// The size is the least of many samples, because the time between two copies is random.
func TestChangingKeysDoNotGrowAMap(t *testing.T) {
	const batch = 100
	for name, deleteBatch := range map[string]func(m *table, first int){
		"Delete": func(m *table, first int) {
			for n := first; n < first+batch; n++ {
				compactmap.Delete(m, keyOf(n))
			}
		},
		"DeleteFunc": func(m *table, first int) {
			compactmap.DeleteFunc(m, func(k key, _ [16]int) bool { return k.number < first+batch })
		},
	} {
		t.Run(name, func(t *testing.T) {
			empty, m, oldest := liveHeap(), table{}, 0
			insert := func(first, count int) {
				for n := first; n < first+count; n++ {
					m[keyOf(n)] = [16]int{n}
				}
			}
			replace := func(count int) {
				for end := oldest + count; oldest < end; oldest += batch {
					deleteBatch(&m, oldest)
					insert(oldest+length, batch)
				}
			}
			insert(0, length)
			fresh, least := liveHeap()-empty, math.MaxInt

			replace(50 * length)
			for range 16 {
				replace(4 * length)
				least = min(least, liveHeap()-empty)
			}

			require.Less(t, least, fresh*3/2)
			require.Len(t, m, length)
			for n := oldest; n < oldest+length; n++ {
				require.Equal(t, n, m[keyOf(n)][0])
			}
		})
	}
}

func TestNilMapStaysNil(t *testing.T) {
	var m table
	for range length {
		compactmap.Delete(&m, key{})
		compactmap.DeleteFunc(&m, func(key, [16]int) bool { return true })
	}
	require.Nil(t, m)
}
