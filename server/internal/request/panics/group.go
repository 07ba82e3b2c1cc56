package panics

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// relay carries the first panic of some goroutines to the one that waits for them.
type relay struct{ first atomic.Pointer[Error] }

func (r *relay) run(f func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			caught := Recovered(value)
			r.first.CompareAndSwap(nil, caught)
			err = caught
		}
	}()
	return f()
}

// repeated is the value of a repeated panic. If nothing recovers it, the runtime prints its text.
type repeated struct{ first *Error }

func (r repeated) String() string { return fmt.Sprintf("%v\n\n%s", r.first.value, r.first.stack) }

func (r *relay) raise() {
	if caught := r.first.Load(); caught != nil {
		panic(repeated{caught})
	}
}

// WaitGroup is a [sync.WaitGroup] whose Wait repeats the first panic of its goroutines.
// The recovery of the request then handles it like a panic of the request's own goroutine.
type WaitGroup struct {
	wg    sync.WaitGroup
	relay relay
}

// Go calls f in a new goroutine.
func (g *WaitGroup) Go(f func()) {
	g.wg.Go(func() { _ = g.relay.run(func() error { f(); return nil }) })
}

// Wait waits for all goroutines.
func (g *WaitGroup) Wait() {
	g.wg.Wait()
	g.relay.raise()
}

// Group is an [errgroup.Group] whose Wait repeats a panic as that of [WaitGroup] does. Use [NewGroup].
type Group struct {
	group *errgroup.Group
	relay relay
}

// NewGroup returns a group of at most limit goroutines at a time, and a context that ends with its first error or panic.
func NewGroup(ctx context.Context, limit int) (*Group, context.Context) {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	return &Group{group: group}, running
}

// Go calls f in a new goroutine. It blocks while the group is at its limit.
func (g *Group) Go(f func() error) { g.group.Go(func() error { return g.relay.run(f) }) }

// Wait waits for all goroutines, and returns the first error.
func (g *Group) Wait() error {
	err := g.group.Wait()
	g.relay.raise()
	return err
}
