package main

import (
	"context"
	"log/slog"
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGCPercent_AllowsTheLargerGarbage(t *testing.T) {
	for liveMB, want := range map[uint64]int{0: 1600, 4: 1600, 16: 400, 64: 100, 128: 50, 4096: 50} {
		require.Equal(t, want, gcPercent(liveMB<<20), "%d MB", liveMB)
	}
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

	data := make([]byte, 4*minGarbageBytes) // earlier tests leave an unknown amount, so only a large heap is certain
	for range 3 {
		debug.SetGCPercent(100)
		require.Eventually(t, func() bool {
			runtime.GC()
			return currentGCPercent() == minGarbagePercent
		}, time.Minute, time.Millisecond)
	}
	runtime.KeepAlive(data)
}

func TestWarnOfMemorySettings(t *testing.T) {
	for _, c := range []struct {
		gogc  string
		limit int64
		want  string
	}{
		{"", math.MaxInt64, ""},
		{"200", 512 << 20, ""},
		{"off", 512 << 20, ""},
		{"-1", 512 << 20, ""},
		{"50%", math.MaxInt64, "value=50%"},
		{"OFF", math.MaxInt64, "value=OFF"},
		{"1.5", math.MaxInt64, "value=1.5"},
		{"", 512, "bytes=512"},
		{"", 0, "bytes=0"},
	} {
		t.Setenv("GOGC", c.gogc)
		var out strings.Builder
		warnOfMemorySettings(slog.New(slog.NewTextHandler(&out, nil)), c.limit)
		require.Contains(t, out.String(), c.want)
		require.Equal(t, c.want == "", out.Len() == 0, out.String())
		require.Equal(t, c.gogc != "" && c.want == "", operatorSetsGOGC(), c.gogc)
	}
}

func TestPaceCollector_KeepsTheValueOfTheOperator(t *testing.T) {
	t.Setenv("GOGC", "7777")
	defer debug.SetGCPercent(debug.SetGCPercent(7777))
	paceCollector(t.Context())
	require.EqualValues(t, 7777, currentGCPercent())
}
