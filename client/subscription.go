package client

import (
	"context"
	"fmt"
	"sync"

	"rollcall/naming"
)

// Subscription is a subscription to the changes of one service. Its methods are safe for
// concurrent use.
type Subscription struct {
	listenerState
	client *Client
	item   *redoItem
	filter naming.Filter
	fn     func(Change)
	ch     chan Change // nil with fn

	mu       sync.Mutex
	notified bool
	last     []*naming.Instance // of the last change
	base     []*naming.Instance // list before the change in ch
	first    bool               // the change in ch is the first one
	closed   bool
}

// Subscribe calls fn with the service's instances at once and after each change. It blocks
// until a server has answered for the first time, or ctx ends; it does not block if a list
// is known from another subscription or from the disk cache. The subscription survives
// disconnects and restarts of servers, until its Close or the client's.
//
// Calls of fn for one subscription do not overlap. Each reports the differences from the
// previous call, and may combine several changes. fn must not block for long, see
// [Config.Callbacks], and must not call Client.Close.
//
// On an error there is no subscription. Errors are [ErrClosed], the end of ctx, a
// [*ServerError], or an invalid name.
func (c *Client) Subscribe(ctx context.Context, svc naming.ServiceKey, f naming.Filter, fn func(Change)) (*Subscription, error) {
	if fn == nil {
		return nil, fmt.Errorf("subscribe to %s: fn is nil; pass a function or use SubscribeChan", svc.Grouped())
	}
	return c.subscribe(ctx, svc, f, &Subscription{fn: fn})
}

// SubscribeChan is Subscribe with a channel instead of a callback, see
// [Subscription.Changes].
func (c *Client) SubscribeChan(ctx context.Context, svc naming.ServiceKey, f naming.Filter) (*Subscription, error) {
	return c.subscribe(ctx, svc, f, &Subscription{ch: make(chan Change, 1)})
}

// Changes returns the channel of a subscription made by SubscribeChan, else nil. The
// channel holds one change. A later change replaces it by one that combines both. Close
// closes the channel.
func (s *Subscription) Changes() <-chan Change { return s.ch }

// Close ends the subscription. It does not wait for a running callback, and no callback
// starts after it. Further calls do nothing.
func (s *Subscription) Close() {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return
	}
	s.closed = true
	if s.ch != nil {
		close(s.ch)
	}
	s.mu.Unlock()
	s.item.entry.detach(s)
	s.client.redo.release(s.item)
}

func (c *Client) subscribe(ctx context.Context, svc naming.ServiceKey, f naming.Filter, s *Subscription) (*Subscription, error) {
	key, err := c.key(svc)
	if err == nil {
		err = naming.CheckClusters(f.Clusters)
	}
	s.client, s.filter = c, f
	if err == nil {
		s.item, err = c.redo.acquire(ctx, redoKey{kindSubscription, key})
	}
	if err != nil {
		return nil, fmt.Errorf("subscribe to %s: %w", key.Grouped(), err)
	}
	s.item.entry.attach(s)
	return s, nil
}

// notify reports the current list if it differs from the last one.
func (s *Subscription) notify() {
	now := s.item.entry.shown.Load()
	if now == nil {
		return
	}
	service := now.service
	service.Instances = filter(s.filter, service.Instances)
	s.mu.Lock()
	before := s.last
	change := newChange(service, before)
	if s.closed || s.notified && change.empty() {
		s.mu.Unlock()
		return
	}
	first := !s.notified
	s.notified, s.last = true, service.Instances
	if s.ch == nil {
		s.mu.Unlock()
		s.fn(change)
		return
	}
	defer s.mu.Unlock()
	select {
	case <-s.ch: // not received yet: combine both changes
		if change = newChange(service, s.base); change.empty() && !s.first {
			return
		}
	default:
		s.base, s.first = before, first
	}
	s.ch <- change // does not block: this is the only sender
}

// notifier calls the callbacks of subscriptions and watches, or the tasks of a schedule. It has a few goroutines, and
// never runs one callback twice at the same time.
type notifier struct {
	wg sync.WaitGroup

	mu     sync.Mutex
	queued *sync.Cond
	queue  []listener // without duplicates
	closed bool
}

// listener is a subscription, a watch, the log of a list, or a task.
type listener interface {
	notify()
	listening() *listenerState
}

// listenerState is the state of a listener in the notifier, guarded by its mutex.
type listenerState struct{ queued, running, again bool }

func (s *listenerState) listening() *listenerState { return s }

func newNotifier() *notifier {
	n := new(notifier)
	n.queued = sync.NewCond(&n.mu)
	return n
}

func (n *notifier) start(workers int) {
	for range workers {
		n.wg.Go(n.work)
	}
}

// close waits for running callbacks and ends the goroutines.
func (n *notifier) close() {
	n.mu.Lock()
	n.closed = true
	n.mu.Unlock()
	n.queued.Broadcast()
	n.wg.Wait()
}

// add calls notify of a listener soon. It does not block.
func (n *notifier) add(l listener) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch s := l.listening(); {
	case n.closed || s.queued:
	case s.running:
		s.again = true
	default:
		n.addLocked(l)
	}
}

func (n *notifier) addLocked(l listener) {
	l.listening().queued = true
	n.queue = append(n.queue, l)
	n.queued.Signal()
}

func (n *notifier) work() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		for len(n.queue) == 0 && !n.closed {
			n.queued.Wait()
		}
		if n.closed {
			return
		}
		l := n.queue[0]
		n.queue = n.queue[1:]
		s := l.listening()
		s.queued, s.running = false, true
		n.mu.Unlock()
		l.notify()
		n.mu.Lock()
		if s.running = false; s.again {
			s.again = false
			n.addLocked(l)
		}
	}
}
