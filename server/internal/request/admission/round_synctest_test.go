package admission

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	hostCPUs    = 64
	requestTime = 2 * time.Millisecond / roundCost // of one CPU
	burstTime   = 300 * time.Millisecond
)

// host simulates a large machine, of which the process gets a share.
type host struct {
	*Queue
	cpus    float64       // that the process gets
	latency time.Duration // of each round, besides its work

	pending atomic.Int64 // requests that were admitted in this round
	longest atomic.Int64 // duration of a round
}

func onHost(t *testing.T, h *host, test func(t *testing.T)) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(hostCPUs))
	synctest.Test(t, func(t *testing.T) {
		h.Queue = NewPaced(func() {
			time.Sleep(time.Microsecond) // lets the admitted requests count themselves
			took := h.latency + time.Duration(float64(h.pending.Swap(0))*float64(requestTime)/h.cpus)
			h.longest.Store(max(h.longest.Load(), int64(took)))
			time.Sleep(took)
		})
		test(t)
	})
}

// burst sends more requests than the host can serve, and returns the number of CPUs that they have used.
func (h *host) burst(t *testing.T) (cpus float64) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), burstTime)
	defer cancel()
	var clients sync.WaitGroup
	var served atomic.Int64
	for range 2 * roundCost * hostCPUs {
		clients.Go(func() {
			for ctx.Err() == nil && h.Request(ctx, other) {
				h.pending.Add(1)
				served.Add(1)
			}
		})
	}
	clients.Wait()
	time.Sleep(time.Second)
	return float64(served.Load()) * float64(requestTime) / float64(burstTime)
}

func TestQueue_WithAFractionOfALargeHost_KeepsRoundsShort(t *testing.T) {
	h := &host{cpus: 0.25}
	onHost(t, h, func(t *testing.T) {
		for range 1000 { // the short rounds of a calm node say nothing about its capacity
			h.Request(t.Context(), other)
			time.Sleep(time.Millisecond)
		}
		require.GreaterOrEqual(t, h.burst(t), 0.9*h.cpus)
		require.Less(t, time.Duration(h.longest.Load()), 25*time.Millisecond)
	})
}

func TestQueue_WithAllOfALargeHost_UsesItsCPUs(t *testing.T) {
	h := &host{cpus: hostCPUs}
	onHost(t, h, func(t *testing.T) {
		require.GreaterOrEqual(t, h.burst(t), 0.9*hostCPUs)
		require.Less(t, time.Duration(h.longest.Load()), 3*time.Millisecond)
	})
}

// A busy process polls its sockets only every 10 ms, however little a round has admitted.
func TestQueue_WithASlowPoller_AdmitsFullRounds(t *testing.T) {
	h := &host{cpus: hostCPUs, latency: 10 * time.Millisecond}
	onHost(t, h, func(t *testing.T) {
		h.burst(t)
		require.Equal(t, h.latency+roundCost*requestTime, time.Duration(h.longest.Load()))
	})
}
