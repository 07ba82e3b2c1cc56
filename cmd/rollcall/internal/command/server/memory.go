package server

import (
	"context"
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"time"
)

// leastMemoryLimit is about what an idle node takes.
const leastMemoryLimit = 32 << 20

// memoryWarnings describes values that Go accepts without a word.
func memoryWarnings(limit int64) (warnings []string) {
	if limit < leastMemoryLimit {
		warnings = append(warnings, fmt.Sprintf("the memory limit is %d bytes, so the node collects garbage all the time: "+
			"give GOMEMLIMIT a unit, as in 512MiB, or the container more memory", limit))
	}
	if value := os.Getenv("GOGC"); value != "" && !operatorSetsGOGC() {
		warnings = append(warnings, fmt.Sprintf("GOGC is %q, and is ignored: it must be a whole number, such as 200, or off", value))
	}
	return warnings
}

// operatorSetsGOGC reports whether the variable has a value that Go understands.
func operatorSetsGOGC() bool {
	value := os.Getenv("GOGC")
	_, err := strconv.ParseInt(value, 10, 32)
	return err == nil || value == "off"
}

// Between two collections the heap may grow by half of the data, or by what the node allocates in a second if that
// is more. A small node under load would otherwise collect many times a second.
const (
	minGarbagePercent = 50
	maxGarbageBytes   = 64 << 20 // that the load can claim
	collectInterval   = time.Second
)

// goMinHeapBytes is the heap below which Go does not collect at 100 %. It grows with the percentage.
const goMinHeapBytes = 4 << 20

// gcPercent returns the value of GOGC for the bytes that a collection has scanned, and those that were allocated in the
// time since the previous one.
func gcPercent(liveBytes, allocatedBytes uint64, elapsed time.Duration) int {
	garbage := float64(allocatedBytes) * collectInterval.Seconds() / max(elapsed, time.Microsecond).Seconds()
	return max(minGarbagePercent, int(100*min(garbage, maxGarbageBytes)/float64(max(liveBytes, goMinHeapBytes))))
}

// limitGarbage sets GOGC for the start of a node, unless the operator has set it. Loading data and catching up allocate
// as fast as a burst of requests, but must not claim its space: a restart would need more memory than the node's work.
func limitGarbage() {
	if !operatorSetsGOGC() {
		debug.SetGCPercent(minGarbagePercent)
	}
}

// collection is the end of a collection, with the bytes that the process has allocated until then.
type collection struct {
	at        time.Time
	allocated uint64
}

// paceCollector sets GOGC after each collection until ctx ends, unless the operator has set it. The memory
// limit takes precedence over it.
//
// If the load has claimed space and the next collection takes twice the expected time, the load has ended. The node then
// returns the space to the system, so that a burst leaves no large heap.
func paceCollector(ctx context.Context) {
	release := time.AfterFunc(math.MaxInt64, debug.FreeOSMemory)
	var pace func(collection)
	pace = func(previous collection) {
		release.Stop()
		if operatorSetsGOGC() || ctx.Err() != nil {
			return
		}
		samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}}
		metrics.Read(samples)
		latest, live := collection{time.Now(), samples[0].Value.Uint64()}, samples[1].Value.Uint64()+samples[2].Value.Uint64()
		percent := gcPercent(live, latest.allocated-previous.allocated, latest.at.Sub(previous.at))
		debug.SetGCPercent(percent)
		if percent > minGarbagePercent {
			release.Reset(2 * collectInterval)
		}
		runtime.AddCleanup(new(*byte), pace, latest) // the next collection frees the object
	}
	pace(collection{})
}
