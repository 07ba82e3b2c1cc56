// Package allocationtest lets a test limit the allocations of an operation. Unlike its CPU time, they do not depend on
// the load of the machine. The counts are those of the whole process, so such a test must not run in parallel.
package allocationtest

import (
	"runtime"
	"slices"
	"testing"
)

const operations = 400

// Limit is the most that one operation may allocate.
type Limit struct{ Objects, Bytes uint64 }

// Require fails the test if an operation exceeds a limit. It measures each operation, and takes the tenth percentile.
// An average would include the periodic work of other goroutines, whose share grows on a slow machine.
func Require(tb testing.TB, limit Limit, operation func() error) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("-short runs with the race detector, which allocates too")
	}
	objects, bytes := make([]uint64, operations), make([]uint64, operations)
	var before, after runtime.MemStats
	for n := range operations {
		runtime.ReadMemStats(&before)
		if err := operation(); err != nil {
			tb.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		objects[n], bytes[n] = after.Mallocs-before.Mallocs, after.TotalAlloc-before.TotalAlloc
	}
	slices.Sort(objects)
	slices.Sort(bytes)
	used := Limit{objects[operations/10], bytes[operations/10]}
	tb.Logf("%d objects, %d bytes", used.Objects, used.Bytes)
	if used.Objects > limit.Objects || used.Bytes > limit.Bytes {
		tb.Errorf("the limits are %d objects and %d bytes: find the cause with -memprofile", limit.Objects, limit.Bytes)
	}
}
