package bench

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// tally collects the results of a load.
type tally struct {
	calls, failed atomic.Int64
	failure       atomic.Pointer[error]
	measured      time.Duration
	rates         []float64 // of each turn, calls per second
	cpu           time.Duration
	rss           int64

	mu    sync.Mutex
	times map[string]*hdrhistogram.Histogram // by name of the worker
}

func newTally() *tally { return &tally{times: make(map[string]*hdrhistogram.Histogram)} }

// count counts a call, and reports whether it has succeeded.
func (t *tally) count(err error) bool {
	if err != nil {
		t.failed.Add(1)
		t.failure.CompareAndSwap(nil, &err)
		return false
	}
	t.calls.Add(1)
	return true
}

// drive runs the workers for the warm-up and the duration.
func (t *tally) drive(ctx context.Context, cfg Config, l *load) error {
	began, callsBefore := time.Now(), t.calls.Load()
	from, until := began.Add(cfg.WarmUp), began.Add(cfg.WarmUp+cfg.Duration)
	var pace time.Duration // between two calls of one worker
	if cfg.Rate > 0 {
		pace = time.Duration(len(l.workers)) * time.Second / time.Duration(cfg.Rate)
	}
	working, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	var workers sync.WaitGroup
	for n, w := range l.workers {
		workers.Go(func() {
			h := histogram()
			due := began.Add(pace * time.Duration(n) / time.Duration(len(l.workers)))
			for working.Err() == nil {
				at := time.Now()
				if pace > 0 {
					if wait := due.Sub(at); wait > 0 && !pause(working, wait) {
						break
					}
					at, due = due, due.Add(pace)
				}
				err := w.call(working)
				if now := time.Now(); !now.Before(until) || now.Before(from) {
					continue
				}
				if t.count(err) {
					record(h, time.Since(at))
				}
			}
			t.mu.Lock()
			defer t.mu.Unlock()
			if t.times[w.name] == nil {
				t.times[w.name] = histogram()
			}
			t.times[w.name].Merge(h)
		})
	}
	pause(working, cfg.WarmUp)
	before, _ := processUsage(cfg.PID)
	for working.Err() == nil {
		pause(working, time.Second)
		_, _ = fmt.Fprintf(cfg.Progress, "\r%s: %d calls, %d errors ", cfg.Scenario, t.calls.Load(), t.failed.Load())
	}
	after, rss := processUsage(cfg.PID)
	workers.Wait()
	_, _ = fmt.Fprintln(cfg.Progress)
	t.measured += cfg.Duration
	t.rates = append(t.rates, float64(t.calls.Load()-callsBefore)/cfg.Duration.Seconds())
	t.cpu += after - before
	t.rss = rss
	return ctx.Err()
}

func (t *tally) result(cfg Config) *Result {
	seconds := t.measured.Seconds()
	r := &Result{
		Scenario: cfg.Scenario, Servers: shown(cfg.Servers...), Calls: t.calls.Load(), Errors: t.failed.Load(), Seconds: seconds,
		Rate: median(t.rates), CPU: t.cpu.Seconds() / seconds, RSS: t.rss,
	}
	for _, what := range slices.Sorted(maps.Keys(t.times)) {
		r.Times = append(r.Times, times(what, t.times[what]))
	}
	if err := t.failure.Load(); err != nil {
		r.Error = (*err).Error()
	}
	return r
}
