package server

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strconv"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// limitMemory sets the memory limit of the garbage collector to 90 % of the container's
// limit, unless GOMEMLIMIT is set. A growing node then collects more often before the kernel
// kills it.
func limitMemory(log *slog.Logger) {
	switch limit, err := memlimit.Set(); {
	case err != nil:
		log.Debug("unknown memory limit, set GOMEMLIMIT", "err", err)
	case limit < math.MaxInt64:
		log.Info("memory limit", "bytes", limit)
	}
	for _, text := range memoryWarnings(memoryLimit()) {
		log.Warn("doubtful setting", "advice", text)
	}
}

func memoryLimit() int64 { return debug.SetMemoryLimit(-1) } // only reads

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

// Between two collections the heap may grow by the larger of these. With the default of Go, 100 %, a
// small node under load collects several times a second, and a large one takes twice its data.
const (
	minGarbageBytes   = 64 << 20
	minGarbagePercent = 50
)

// goMinHeapBytes is the heap below which Go does not collect at 100 %. It grows with the percentage.
const goMinHeapBytes = 4 << 20

// gcPercent returns the value of GOGC for the bytes that a collection has scanned.
func gcPercent(liveBytes uint64) int {
	return max(minGarbagePercent, int(100*minGarbageBytes/max(liveBytes, goMinHeapBytes))) //nolint:gosec // at most 1600
}

// paceCollector sets GOGC after each collection until ctx ends, unless the operator has set it. The memory
// limit takes precedence over it.
func paceCollector(ctx context.Context) {
	if operatorSetsGOGC() || ctx.Err() != nil {
		return
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}}
	metrics.Read(live)
	debug.SetGCPercent(gcPercent(live[0].Value.Uint64() + live[1].Value.Uint64()))
	runtime.AddCleanup(new(*byte), paceCollector, ctx) // the next collection frees the object
}
