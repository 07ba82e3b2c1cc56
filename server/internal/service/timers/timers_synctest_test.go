package timers

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/runtest"
)

const ms = time.Millisecond

// pass lets time pass and everything happen that is due.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// runTimers returns timers that run until the end of the test, begun a while after
// they were made.
func runTimers(t *testing.T, after time.Duration) *Wheel {
	t.Helper()
	x := New(slog.New(slog.DiscardHandler))
	time.Sleep(after)
	runtest.Start(t, x.Run)
	return x
}

func TestTimers_NeverEarlyAndATickLateAtMost(t *testing.T) {
	for n, after := range []time.Duration{0, 1 * ms, 37 * ms, 99 * ms, 250 * ms} {
		synctest.Test(t, func(t *testing.T) {
			x := runTimers(t, after)
			random := rand.New(rand.NewPCG(1, 2))
			planned, ran := 0, 0
			pause := []time.Duration{50 * ms, 2 * time.Second}[n%2] // something is always due soon, or seldom
			for range 500 {
				when := time.Now().Add(time.Duration(random.Int64N(int64(20 * time.Second))))
				planned++
				x.At(when, func(now time.Time) {
					ran++
					require.Equal(t, time.Now(), now)
					require.False(t, now.Before(when), "early by %v", when.Sub(now))
					require.Less(t, now.Sub(when), tick)
				})
				pass(time.Duration(random.Int64N(int64(pause))))
			}
			pass(21 * time.Second)
			require.Equal(t, planned, ran)
			require.Empty(t, x.slots, "nothing is kept")
			require.Equal(t, x.start, x.Restarted(), "no pause")
		})
	}
}

func TestTimers_WhatIsDueAlreadyRunsWithTheNextTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := runTimers(t, 0)
		pass(10*time.Second + 30*ms)
		start := time.Now()
		var order []int
		var at []time.Duration
		run := func(n int) func(time.Time) {
			return func(now time.Time) { order, at = append(order, n), append(at, now.Sub(start)) }
		}
		x.At(start.Add(-time.Hour), run(1))
		x.At(start, run(2))
		x.At(start.Add(70*ms), func(now time.Time) {
			run(3)(now)
			x.At(now, run(4)) // planned by a task for now: the tick after
		})
		pass(time.Second)
		require.Equal(t, []int{1, 2, 3, 4}, order, "in the order of planning")
		require.Equal(t, []time.Duration{70 * ms, 70 * ms, 70 * ms, 170 * ms}, at)
	})
}

func TestTimers_ReportPauseBeforeTasksRun(t *testing.T) {
	for name, c := range map[string]struct {
		blocked time.Duration
		told    bool
	}{
		"busy":   {time.Second, false},
		"paused": {20 * time.Second, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := runTimers(t, 0)
				ran := false
				x.At(time.Now().Add(time.Second), func(time.Time) { time.Sleep(c.blocked) })
				x.At(time.Now().Add(1100*ms), func(now time.Time) {
					ran = true
					require.Equal(t, c.told, x.Restarted().After(x.start))
				})
				pass(time.Second + c.blocked)
				require.True(t, ran || c.blocked < tick)
				pass(time.Minute)
				if c.told {
					require.Equal(t, x.start.Add(time.Second+c.blocked), x.Restarted())
				} else {
					require.Equal(t, x.start, x.Restarted())
				}
			})
		})
	}
}

func TestWheel_ResumedTellsOfALongPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(slog.New(slog.DiscardHandler))
		runtest.Start(t, w.Run)
		stall := func(d time.Duration) { // the goroutine of the wheel stands in for the process
			w.At(time.Now(), func(time.Time) { time.Sleep(d) })
		}
		stall(longPause / 2)
		time.Sleep(time.Minute)
		require.Zero(t, w.Resumed())

		stall(time.Minute)
		time.Sleep(30 * time.Second)
		require.Equal(t, time.Now(), w.Resumed(), "before the goroutine runs again")
		time.Sleep(time.Minute)
		require.InDelta(t, 30*time.Second, time.Since(w.Resumed()), float64(2*tick))
	})
}

func TestWheel_AwaitBacklog_DatesAnAbandonedRequestBackToThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(slog.New(slog.DiscardHandler))
		runtest.Start(t, w.Run)
		time.Sleep(time.Minute)
		require.False(t, w.HasBacklog())
		paused := time.Now()
		w.At(paused, func(time.Time) { time.Sleep(10 * time.Second) })
		time.Sleep(10*time.Second + 2*tick)
		require.True(t, w.HasBacklog())

		gone, cancel := context.WithTimeout(t.Context(), tick)
		defer cancel()
		abandoned := w.AwaitBacklog(gone)
		require.True(t, abandoned.Abandoned)
		require.WithinDuration(t, paused, abandoned.Received, pause)

		awaited := w.AwaitBacklog(t.Context())
		require.Equal(t, consistency.Arrival{Received: time.Now()}, awaited)
		require.False(t, w.HasBacklog())
	})
}

func TestWheel_SlowResume_KeepsTheTimeOfTheFirstPause(t *testing.T) {
	for name, stall := range map[string]time.Duration{"short stalls": 3 * tick, "further pauses": 2 * pause} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := New(slog.New(slog.DiscardHandler))
				runtest.Start(t, w.Run)
				time.Sleep(time.Minute)
				paused := time.Now()
				standStill := func(d time.Duration) {
					done := make(chan struct{})
					w.At(time.Now(), func(time.Time) {
						time.Sleep(d)
						close(done)
					})
					<-done
				}
				standStill(10 * time.Second)
				for range 10 {
					standStill(stall)
				}
				require.True(t, w.HasBacklog())
				gone, cancel := context.WithCancel(t.Context())
				cancel()
				require.WithinDuration(t, paused, w.AwaitBacklog(gone).Received, pause)

				for began := time.Now(); time.Since(began) < slowestResume+pause; {
					standStill(3 * tick)
				}
				require.False(t, w.HasBacklog(), "writes do not wait for ever on an overloaded machine")
			})
		})
	}
}

func TestWheel_JoinsInARow_RestartTimeoutsForABoundedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(slog.New(slog.DiscardHandler))
		first := time.Now()
		for range 100 {
			w.Joined()
			time.Sleep(5 * time.Second)
		}
		require.Equal(t, first.Add(longestUnrest), w.Restarted())
		time.Sleep(longestUnrest)
		w.Joined()
		require.Equal(t, time.Now(), w.Restarted())
	})
}
