// Package activity keeps the rate of changes and the delay of pushes of the last minutes, for people who
// have no Prometheus.
//
// One goroutine takes the samples, from Start until Close.
package activity

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/api"
	"rollcall/consistency"
)

const (
	interval = 15 * time.Second
	kept     = 60
)

// Recorder takes the samples. Safe for concurrent use.
type Recorder struct {
	node    string
	delays  func() map[float64]uint64
	changes atomic.Int64

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu      sync.Mutex
	samples []api.ActivitySample
}

// New returns a recorder. For delays see push.Engine.Delays.
func New(node string, delays func() map[float64]uint64) *Recorder {
	r := &Recorder{node: node, delays: delays}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// Changed is a watcher of the stores. It counts the changes of services, but not those that a node catches up on.
func (r *Recorder) Changed(c consistency.Change) {
	if c.Source == consistency.SourceLive && c.Service.Name != "" {
		r.changes.Add(1)
	}
}

// Start starts to take samples.
func (r *Recorder) Start() error {
	r.wg.Go(func() {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		var before map[float64]uint64
		for {
			select {
			case <-r.ctx.Done():
				return
			case at := <-ticker.C:
				now := r.delays()
				r.add(at, before, now)
				before = now
			}
		}
	})
	return nil
}

// Close stops the goroutine and waits for it.
func (r *Recorder) Close() error {
	r.cancel()
	r.wg.Wait()
	return nil
}

func (r *Recorder) add(at time.Time, before, now map[float64]uint64) {
	all := math.Inf(1)
	s := api.ActivitySample{Time: at, ChangesPerSecond: float64(r.changes.Swap(0)) / interval.Seconds(), Pushes: now[all] - before[all]}
	for _, bound := range slices.Sorted(maps.Keys(now)) {
		if s.Pushes == 0 || bound == all {
			break
		}
		if s.PushP99Ms = bound * 1000; (now[bound]-before[bound])*100 >= s.Pushes*99 {
			break
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = append(r.samples[max(0, len(r.samples)+1-kept):], s)
}

// Report returns the samples.
func (r *Recorder) Report() api.Activity {
	r.mu.Lock()
	defer r.mu.Unlock()
	return api.Activity{Node: r.node, Samples: append([]api.ActivitySample{}, r.samples...)}
}
