// Package parsing bounds the memory and CPU time that a node spends on syntax checks.
// It starts no goroutine: a check runs in its caller, and ends with it.
package parsing

import (
	"context"
	"runtime"

	"golang.org/x/sync/semaphore"

	"rollcall/consistency"
	"rollcall/internal/config/syntax"
)

// laneBytes bounds the texts that wait or run in a lane. Imports take at most a quarter of it.
const laneBytes = 32 << 20

// ErrBusy refuses a text because the queue is full. It is a [consistency.ErrNotReady].
var ErrBusy error = busyError{}

type busyError struct{}

func (busyError) Error() string {
	return "this node is busy checking the syntax of other configurations, and nothing was written: try again later"
}
func (busyError) Unwrap() error { return consistency.ErrNotReady }

// Queue runs syntax checks in their order of arrival. Large texts run one at a time, and delay no small one.
type Queue struct{ small, large lane }

type lane struct{ bytes, running *semaphore.Weighted }

func newLane(running int) lane {
	return lane{semaphore.NewWeighted(laneBytes), semaphore.NewWeighted(int64(running))}
}

// NewQueue returns an empty queue.
func NewQueue() *Queue { return &Queue{small: newLane(runtime.GOMAXPROCS(0)), large: newLane(1)} }

// Check returns the result of [syntax.Check]. It fails with [ErrBusy], or with the error of ctx.
func (q *Queue) Check(ctx context.Context, format, content string) (*syntax.Error, error) {
	return inTurn(ctx, q, len(content), func() (*syntax.Error, error) { return syntax.CheckContext(ctx, format, content) })
}

// inTurn parses some bytes once their lane has room.
func inTurn[T any](ctx context.Context, q *Queue, bytes int, parse func() (T, error)) (none T, _ error) {
	l := q.small
	size := int64(bytes)
	if size > syntax.LargeText {
		l = q.large
	}
	if !l.bytes.TryAcquire(size) {
		return none, ErrBusy
	}
	defer l.bytes.Release(size)
	if err := l.running.Acquire(ctx, 1); err != nil {
		return none, err
	}
	defer l.running.Release(1)
	return parse()
}
