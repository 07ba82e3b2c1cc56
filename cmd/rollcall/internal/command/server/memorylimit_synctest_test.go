package server

import (
	"log/slog"
	"math"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/stretchr/testify/require"
)

func TestLimitMemory_FollowsAResize(t *testing.T) {
	const gb = 1_000_000_000
	t.Setenv("GOMEMLIMIT", "")
	defer debug.SetMemoryLimit(memoryLimit())
	for value, percent := range map[string]int64{"": 90, "0.5": 50} {
		t.Setenv("AUTOMEMLIMIT", value)
		synctest.Test(t, func(t *testing.T) {
			var size atomic.Uint64
			size.Store(2 * gb)
			container := func() (uint64, error) {
				if size.Load() == 0 {
					return 0, memlimit.ErrNoLimit
				}
				return size.Load(), nil
			}
			resize := func(bytes uint64) int64 {
				size.Store(bytes)
				time.Sleep(resizeInterval)
				synctest.Wait()
				return memoryLimit()
			}
			require.NoError(t, limitMemory(t.Context(), container, slog.New(slog.DiscardHandler)))
			require.Equal(t, 2*gb*percent/100, memoryLimit())
			require.Equal(t, 4*gb*percent/100, resize(4*gb))
			require.Equal(t, int64(math.MaxInt64), resize(0))
			require.Equal(t, gb*percent/100, resize(gb))
		})
	}
}
