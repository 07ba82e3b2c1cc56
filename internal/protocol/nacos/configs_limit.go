package nacos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// A Nacos 3 node serves two lists of configurations at a time, queues four, and answers 503 to the rest. Its console
// shares that limit.
const (
	busyRetries = 5
	busyPause   = 250 * time.Millisecond // doubles with each retry, plus jitter: 8 to 16 s in all
	turnTimeout = time.Minute
)

// turns has a semaphore for each server.
var turns sync.Map //nolint:gochecknoglobals // the readers of a link share no client, but one limit

// inTurn returns a call that waits until this process has no other such call at the server.
func inTurn(server string, call Call) Call {
	stored, _ := turns.LoadOrStore(server, semaphore.NewWeighted(1))
	turn, _ := stored.(*semaphore.Weighted)
	return func(ctx context.Context, method, path string, form url.Values, into any) error {
		waiting, cancel := context.WithTimeout(ctx, turnTimeout)
		defer cancel()
		if err := turn.Acquire(waiting, 1); err != nil {
			return fmt.Errorf("wait for the other lists at %s: %w", server, err)
		}
		defer turn.Release(1)
		return call(ctx, method, path, form, into)
	}
}

// retryBusy returns a call that is retried after a 503.
func retryBusy(call Call) Call {
	return func(ctx context.Context, method, path string, form url.Values, into any) error {
		for n := 0; ; n++ {
			err := call(ctx, method, path, form, into)
			if status, _ := refusal(err); status != http.StatusServiceUnavailable || n == busyRetries {
				return err
			}
			pause := busyPause << n
			select {
			case <-time.After(pause + rand.N(pause)):
			case <-ctx.Done():
				return fmt.Errorf("%w: %w", ctx.Err(), err)
			}
		}
	}
}
