package live

import (
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestActivity_SamplesCoverOnlyTheirInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delays atomic.Value
		a := NewActivity("n1", func() map[float64]uint64 { return delays.Load().(map[float64]uint64) })
		go a.Run(t.Context())
		var change consistency.Change
		change.Service.Name = "orders"
		for _, step := range []struct {
			fast, slow, all uint64
			source          consistency.Source
			want            []float64
		}{
			{99, 100, 100, consistency.SourceLive, []float64{2, 1}},
			{99, 100, 100, consistency.SourceCatchUp, []float64{0, 0}},
			{99, 101, 101, consistency.SourceLive, []float64{2, 500}},
			{99, 101, 102, consistency.SourceLive, []float64{2, 500}},
		} {
			delays.Store(map[float64]uint64{0.001: step.fast, 0.5: step.slow, math.Inf(1): step.all})
			change.Source = step.source
			for range 30 {
				a.Changed(change)
			}
			time.Sleep(sampleInterval)
			synctest.Wait()
			samples := a.Report().Samples
			last := samples[len(samples)-1]
			require.Equal(t, step.want, []float64{last.ChangesPerSecond, last.PushP99Ms})
		}
		time.Sleep(time.Hour)
		require.Len(t, a.Report().Samples, keptSamples)
	})
}
