package work

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSchedule()
		s.Start(2)
		var fast, slow, once atomic.Int32
		s.Add(time.Second, func(context.Context) time.Duration { fast.Add(1); return time.Second })
		stopped := s.Add(2*time.Second, func(context.Context) time.Duration { slow.Add(1); return 2 * time.Second })
		s.Add(time.Minute, func(ctx context.Context) time.Duration {
			once.Add(1)
			<-ctx.Done()
			return time.Hour
		})
		time.Sleep(10*time.Second + time.Millisecond)
		require.EqualValues(t, 10, fast.Load())
		require.EqualValues(t, 5, slow.Load())
		s.Stop(stopped)
		s.Stop(stopped)
		time.Sleep(time.Minute)
		require.EqualValues(t, 70, fast.Load())
		require.EqualValues(t, 5, slow.Load())
		require.EqualValues(t, 1, once.Load(), "one that blocks keeps its worker alone")
		s.Close()
	})
}

func TestSchedule_RunAllSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSchedule()
		s.Start(2)
		var runs atomic.Int32
		s.Add(time.Hour, func(context.Context) time.Duration { runs.Add(1); return time.Hour })
		s.RunAllSoon()
		time.Sleep(runWindow)
		require.EqualValues(t, 1, runs.Load())
		for range 100 {
			s.RunAllSoon()
		}
		time.Sleep(runWindow - 1)
		require.EqualValues(t, 1, runs.Load(), "not in the next window")
		time.Sleep(runWindow + 1)
		require.EqualValues(t, 2, runs.Load(), "once for all calls")
		time.Sleep(4 * runWindow)
		require.EqualValues(t, 2, runs.Load())
		s.Close()
	})
}

// A heartbeat that arrives after a deregistration would register the instance again.
func TestSchedule_EndWaitsForARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSchedule()
		s.Start(2)
		defer s.Close()
		var runs, ended atomic.Int32
		task := s.Add(time.Second, func(context.Context) time.Duration {
			runs.Add(1)
			time.Sleep(2 * time.Second)
			ended.Add(1)
			return time.Second
		})
		time.Sleep(1500 * time.Millisecond)
		require.EqualValues(t, 1, runs.Load())
		s.End(task)
		require.EqualValues(t, 1, ended.Load())
		time.Sleep(time.Minute)
		require.EqualValues(t, 1, runs.Load())
	})
}

func TestSchedule_CloseStopsTheTimers(t *testing.T) {
	s := NewSchedule()
	task := s.Add(time.Hour, func(context.Context) time.Duration { return time.Hour })
	s.Close()
	require.False(t, task.timer.Stop())
}
