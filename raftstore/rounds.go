package raftstore

import (
	"context"
	"time"

	"rollcall/consistency"
)

// maxGather limits the pause in which callers gather for the next round.
const maxGather = 5 * time.Millisecond

// rounds lets concurrent callers share one request for a read index. A caller never joins a round
// that has begun: its result could miss a write that was acknowledged before the call.
type rounds struct {
	request func() (uint64, error)
	callCh  chan chan result // callers block while it is full
	stopCh  <-chan struct{}
}

func newRounds(request func() (uint64, error), stopCh <-chan struct{}) *rounds {
	return &rounds{request: request, callCh: make(chan chan result, maxWaiting), stopCh: stopCh}
}

// join returns the result of the next round.
func (r *rounds) join(ctx context.Context) (uint64, error) {
	callCh, doneCh := r.callCh, make(chan result, 1)
	for {
		select {
		case callCh <- doneCh:
			callCh = nil
		case done := <-doneCh:
			return done.index, done.err
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-r.stopCh:
			return 0, consistency.ErrClosed
		}
	}
}

// run makes one request at a time until stopCh is closed. On a fast network, rounds without a pause
// would be small and keep a processor busy. A single caller causes no pause.
func (r *rounds) run() {
	for {
		var callers []chan result
		select {
		case doneCh := <-r.callCh:
			callers = append(callers, doneCh)
		case <-r.stopCh:
			return
		}
		for range len(r.callCh) {
			callers = append(callers, <-r.callCh)
		}
		index, err := r.request()
		for _, doneCh := range callers {
			doneCh <- result{index, err}
		}
		select {
		case <-time.After(min(time.Duration(len(callers)-1)*time.Millisecond, maxGather)):
		case <-r.stopCh:
		}
	}
}
