package admission

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	round   = 100 * time.Millisecond
	crowdIP = "192.0.2.1"
	other   = "192.0.2.2:1"
)

func present() bool { return false }

// underLoad runs a test beside so many clients in a loop that each request waits for the given time.
func underLoad(t *testing.T, wait time.Duration, oneConnection bool, test func(t *testing.T, q *Queue, stop func())) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		q := NewPaced(func() { time.Sleep(round) })
		ctx, cancel := context.WithCancel(t.Context())
		var clients sync.WaitGroup
		shared := NewLine()
		for range int(wait/round) * roundCost {
			line := shared
			if !oneConnection {
				line = NewLine()
			}
			clients.Go(func() {
				for ctx.Err() == nil && line.Enter(ctx) {
					q.Request(ctx, crowdIP+":1")
					line.Leave()
				}
			})
		}
		stop := func() {
			cancel()
			clients.Wait()
			time.Sleep(3 * round)
		}
		defer stop()
		time.Sleep(2*wait + round/2)
		test(t, q, stop)
	})
}

func timeOf(wait func()) time.Duration {
	began := time.Now()
	wait()
	return time.Since(began)
}

func TestQueue_OneConnectionDelaysOnlyItself(t *testing.T) {
	underLoad(t, 2*time.Second, true, func(t *testing.T, q *Queue, _ func()) {
		require.LessOrEqual(t, timeOf(func() { q.Request(t.Context(), other) }), round)
		require.False(t, q.Overloaded())
	})
}

func TestQueue_EveryWaitEnds(t *testing.T) {
	underLoad(t, 2*time.Second, false, func(t *testing.T, q *Queue, _ func()) {
		require.InDelta(t, 2, timeOf(func() { q.Request(t.Context(), other) }).Seconds(), 0.2)
		require.Less(t, timeOf(q.Pushes), time.Second)
		require.Less(t, timeOf(func() { q.Connection(t.Context(), other, present) }), time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.False(t, q.Request(ctx, other))
	})
}

func TestQueue_HoldsConnections_AndAdmitsTheNewestFirst(t *testing.T) {
	underLoad(t, 2*time.Second, false, func(t *testing.T, q *Queue, _ func()) {
		const count = 20
		admitted := make(chan int, count)
		for k := range count {
			go func() {
				if q.Connection(t.Context(), other, present) {
					admitted <- k
				}
			}()
			synctest.Wait()
		}
		time.Sleep(time.Second)
		require.Less(t, len(admitted), count/4)
		require.Greater(t, <-admitted, count*3/4)
		time.Sleep(maxHold)
		require.Len(t, admitted, count-1)
	})
}

func TestQueue_DropsAConnectionWhoseClientHasGivenUp(t *testing.T) {
	underLoad(t, time.Second, false, func(t *testing.T, q *Queue, _ func()) {
		require.False(t, q.Connection(t.Context(), other, func() bool { return true }))
	})
}

func TestQueue_ReportsAnOverloadUntilItIsOver(t *testing.T) {
	underLoad(t, 2*time.Second, false, func(t *testing.T, q *Queue, stop func()) {
		q.Request(t.Context(), other)
		require.True(t, q.Overloaded())
		require.Equal(t, crowdIP, q.MainSource())
		require.InEpsilon(t, round, q.Lag(), 0.05)
		stop()
		time.Sleep(lagMemory)
		require.False(t, q.Overloaded())
		require.Zero(t, q.Lag())
	})
}

func TestQueue_WithRealRounds_AdmitsAlsoAfterClose(t *testing.T) {
	q, err := New()
	require.NoError(t, err)
	for k := range 10_000 {
		if k == 5000 {
			require.NoError(t, q.Close())
		}
		require.True(t, q.Request(t.Context(), other))
	}
}
