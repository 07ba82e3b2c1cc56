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
	a := allocation{at: time.Now()}
	allocate := func(mbPerSecond uint64, d time.Duration) {
		for range d / (time.Second / 8) {
			a.observe(a.at.Add(time.Second/8), a.total+mbPerSecond<<20/8)
		}
	}
	require.Equal(t, 50, a.gcPercent(0), "idle")
	allocate(80, time.Second)
	require.Equal(t, 50, a.gcPercent(16<<20), "after a burst")
	allocate(32, time.Minute)
	require.InDelta(t, 200, a.gcPercent(16<<20), 2, "one collection each second")
	allocate(500, time.Minute)
	for liveMB, want := range map[uint64]int{0: 1600, 4: 1600, 16: 400, 64: 100, 128: 50, 4096: 50} {
		require.Equal(t, want, a.gcPercent(liveMB<<20), "%d MB under full load", liveMB)
	}
	a.observe(a.at.Add(2*time.Minute), a.total)
	require.Equal(t, 50, a.gcPercent(0), "idle again")
}

func currentGCPercent() uint64 {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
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
	paceCollector(t.Context())
	require.EqualValues(t, 7777, currentGCPercent())
}
