package server

import (
	"context"
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGCPercent_FollowsDataAndLoad(t *testing.T) {
	require.Equal(t, 50, gcPercent(0, 2<<20, time.Minute), "idle")
	require.Equal(t, 200, gcPercent(16<<20, 8<<20, time.Second/4), "one collection each second")
	for liveMB, want := range map[uint64]int{0: 1600, 4: 1600, 16: 400, 64: 100, 128: 50, 4096: 50} {
		require.Equal(t, want, gcPercent(liveMB<<20, 500<<20, time.Second), "%d MB under full load", liveMB)
	}
	require.Equal(t, 1600, gcPercent(0, 1<<20, 0), "a clock with a low resolution")
}

func runtimeMetric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func currentGCPercent() uint64 { return runtimeMetric("/gc/gogc:percent") }

// Nothing else forces a collection here, and the runtime starts none in an idle process for two minutes.
func TestPaceCollector_ReturnsTheSpaceOfABurst(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	runtime.GC() // frees the data of other tests
	paceCollector(ctx)

	var garbage []byte
	require.Eventually(t, func() bool {
		garbage = make([]byte, 8<<20)
		return currentGCPercent() > minGarbagePercent
	}, time.Minute, time.Millisecond)
	runtime.KeepAlive(garbage)
	forced := runtimeMetric("/gc/cycles/forced:gc-cycles")
	require.Eventually(t, func() bool {
		return runtimeMetric("/gc/cycles/forced:gc-cycles") > forced && currentGCPercent() == minGarbagePercent
	}, time.Minute, 10*time.Millisecond)
}

func TestPaceCollector_SetsThePercentageAfterEachCollection(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	paceCollector(ctx)

	data := make([]byte, 4*maxGarbageBytes) // earlier tests leave an unknown amount, so only a large heap is certain
	for range 3 {
		debug.SetGCPercent(100)
		require.Eventually(t, func() bool {
			runtime.GC()
			return currentGCPercent() == minGarbagePercent
		}, time.Minute, time.Millisecond)
	}
	runtime.KeepAlive(data)
}

func TestMemoryWarnings(t *testing.T) {
	for _, c := range []struct {
		gogc  string
		limit int64
		want  string
	}{
		{"", math.MaxInt64, ""},
		{"200", 512 << 20, ""},
		{"off", 512 << 20, ""},
		{"-1", 512 << 20, ""},
		{"50%", math.MaxInt64, `GOGC is "50%"`},
		{"OFF", math.MaxInt64, `GOGC is "OFF"`},
		{"1.5", math.MaxInt64, `GOGC is "1.5"`},
		{"", 512, "is 512 bytes"},
		{"", 0, "is 0 bytes"},
	} {
		t.Setenv("GOGC", c.gogc)
		out := strings.Join(memoryWarnings(c.limit), "\n")
		require.Contains(t, out, c.want)
		require.Equal(t, c.want == "", out == "", out)
		require.Equal(t, c.gogc != "" && c.want == "", operatorSetsGOGC(), c.gogc)
	}
}

func TestPaceCollector_KeepsTheValueOfTheOperator(t *testing.T) {
	t.Setenv("GOGC", "7777")
	defer debug.SetGCPercent(debug.SetGCPercent(7777))
	limitGarbage()
	paceCollector(t.Context())
	require.EqualValues(t, 7777, currentGCPercent())
}
