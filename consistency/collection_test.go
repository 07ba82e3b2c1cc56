package consistency

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCollection_AgreesWithAMap(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 0)) //nolint:gosec // repeatable
	texts := []string{"", "\x00", "a", "ab", "\xff\x80", strings.Repeat("a", 127), strings.Repeat("a", 128), strings.Repeat("b", 20_000)}
	for _, kinds := range []int{5, len(texts)} { // only short texts, then also long ones
		text := func() string { return texts[rnd.IntN(kinds)] }
		var c collection
		model := make(map[string]entry)
		for n := range 2000 {
			e := entry{text() + text() + text(), rnd.Uint64() >> rnd.IntN(64), []byte(text())}
			if model[e.name] = e; rnd.IntN(3) == 0 {
				e.version, e.value = 0, nil
				delete(model, e.name)
			}
			c = c.with(e)
			version, value := c.get(e.name)
			require.Equal(t, e.version, version)
			require.Equal(t, e.value, value)
			require.Equal(t, len(value), cap(value), "an append must not change the page")
			if n%100 == 0 {
				want := slices.SortedFunc(maps.Values(model), func(a, b entry) int { return strings.Compare(a.name, b.name) })
				require.Equal(t, want, slices.Collect(c.all))
			}
		}
		for name, want := range model {
			version, value := c.get(name)
			require.Equal(t, want, entry{name, version, value})
			c = c.with(entry{name: name})
		}
		require.Empty(t, c)
	}
}

func TestCollection_VerdictsTakeLittleMemory(t *testing.T) {
	const count = 10_000
	var c collection
	for _, n := range rand.New(rand.NewPCG(1, 0)).Perm(count) { //nolint:gosec // repeatable
		c = c.with(entry{verdictName(n), uint64(1_000_000 + n), []byte{}})
	}
	size := cap(c) * int(reflect.TypeFor[page]().Size())
	for _, p := range c {
		size += cap(p)
	}
	require.Less(t, size/count, 20, "bytes for each")
}

// A node reads a snapshot at each start. It must not encode a page again for each record.
func TestDataStore_ReplaceEncodesEachPageOnce(t *testing.T) {
	const count = 1000
	var records []Record
	for _, n := range rand.New(rand.NewPCG(1, 0)).Perm(count) { //nolint:gosec // repeatable
		records = append(records, Record{RecordKey{Collection: "things", Name: verdictName(n)}, uint64(1 + n), []byte{}})
	}
	var d *DataStore
	allocations := testing.AllocsPerRun(1, func() {
		d = NewDataStore()
		d.Replace(nil, records)
	})
	require.Less(t, allocations, float64(count))
	for _, r := range records {
		require.Equal(t, r, d.Record(r.RecordKey))
	}
}

func verdictName(n int) string {
	return fmt.Sprintf("DEFAULT 10.%d.%d.%d 3306", n>>16, n>>8&255, n&255)
}

// BenchmarkCollection_Insert adds and removes a record in the middle of 100,000.
func BenchmarkCollection_Insert(b *testing.B) {
	var c collection
	for n := range 100_000 {
		c = c.with(entry{fmt.Sprintf("%05d", n), 1, []byte("{}")})
	}
	for b.Loop() {
		c = c.with(entry{"5", 1, []byte("{}")}).with(entry{name: "5"})
	}
}

// BenchmarkCollection_Get reads one of 100,000 records.
func BenchmarkCollection_Get(b *testing.B) {
	var c collection
	for n := range 100_000 {
		c = c.with(entry{verdictName(n), 1, []byte{}})
	}
	b.ReportAllocs()
	for name := verdictName(54_321); b.Loop(); {
		c.get(name)
	}
}
