// Package runtest runs a part in a test, as a node would.
package runtest

import (
	"context"
	"sync"
	"testing"
)

// Start calls run in the background. The result ends its context and waits for it, and so does the end of the test.
// Parts end in the reverse order of their start.
func Start(tb testing.TB, run func(context.Context)) (stop func()) {
	tb.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(tb.Context()))
	var wg sync.WaitGroup
	wg.Go(func() { run(ctx) })
	stop = func() {
		cancel()
		wg.Wait()
	}
	tb.Cleanup(stop)
	return stop
}

// Serve is [Start] for a part whose end can fail, which fails the test.
func Serve(tb testing.TB, run func(context.Context) error) (stop func()) {
	tb.Helper()
	return Start(tb, func(ctx context.Context) {
		if err := run(ctx); err != nil {
			tb.Errorf("end of a part: %v", err)
		}
	})
}
