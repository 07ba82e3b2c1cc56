package live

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
	sampleInterval = 15 * time.Second
	keptSamples    = 60
)

// Activity keeps the rate of changes and the delay of pushes of the last minutes, for operators who have no
// Prometheus. Safe for concurrent use.
type Activity struct {
	node    string
	delays  func() map[float64]uint64
	changes atomic.Int64

	mu      sync.Mutex
	samples []api.ActivitySample
}

// NewActivity returns an Activity that is not started. For delays see push.Engine.Delays.
func NewActivity(node string, delays func() map[float64]uint64) *Activity {
	return &Activity{node: node, delays: delays}
}

// Changed is a watcher of the stores. It counts the changes of services, but not those that a node catches up on.
func (a *Activity) Changed(c consistency.Change) {
	if c.Source == consistency.SourceLive && c.Service.Name != "" {
		a.changes.Add(1)
	}
}

// Run takes samples until the context ends.
func (a *Activity) Run(ctx context.Context) {
	ticker := time.NewTicker(sampleInterval)
	defer ticker.Stop()
	var before map[float64]uint64
	for {
		select {
		case <-ctx.Done():
			return
		case at := <-ticker.C:
			now := a.delays()
			a.add(at, before, now)
			before = now
		}
	}
}

func (a *Activity) add(at time.Time, before, now map[float64]uint64) {
	all := math.Inf(1)
	s := api.ActivitySample{Time: at, ChangesPerSecond: float64(a.changes.Swap(0)) / sampleInterval.Seconds(), Pushes: now[all] - before[all]}
	for _, bound := range slices.Sorted(maps.Keys(now)) {
		if s.Pushes == 0 || bound == all {
			break
		}
		if s.PushP99Ms = bound * 1000; (now[bound]-before[bound])*100 >= s.Pushes*99 {
			break
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.samples = append(a.samples[max(0, len(a.samples)+1-keptSamples):], s)
}

// Report returns the samples.
func (a *Activity) Report() api.Activity {
	a.mu.Lock()
	defer a.mu.Unlock()
	return api.Activity{Node: a.node, Samples: append([]api.ActivitySample{}, a.samples...)}
}
