package client

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"rollcall/client/internal/work"
	"rollcall/naming"
)

// Subscription is a subscription to the changes of one service. Its methods are safe for
// concurrent use.
type Subscription struct {
	job    work.Job
	client *Client
	item   *redoItem
	filter naming.Filter
	fn     func(Change)
	ch     chan Change // nil with fn

	// The unfiltered lists of the last notification that has ended, and of the running one. The entry's mutex guards them.
	delivered, delivering []*naming.Instance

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
// [Config.Callbacks], and must not call Client.Close. A drain waits until fn has returned.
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
// [Subscription.Changes]. A drain waits only until the change is in the channel.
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
	s.client.notifier.Leave(&s.item.entry.subscriptions, &s.job)
	e := s.item.entry
	e.use(func() { e.users = slices.DeleteFunc(e.users, func(o *Subscription) bool { return o == s }) })
	s.client.redo.release(s.item)
}

func (c *Client) subscribe(ctx context.Context, svc naming.ServiceKey, f naming.Filter, s *Subscription) (*Subscription, error) {
	key, err := c.key(svc)
	if err == nil {
		err = naming.CheckClusters(f.Clusters)
	}
	s.client, s.filter, s.job.Run = c, f, s.notify
	if err == nil {
		s.item, err = c.redo.acquire(ctx, redoKey{kindSubscription, key})
	}
	if err != nil {
		return nil, fmt.Errorf("subscribe to %s: %w", key.Grouped(), err)
	}
	e := s.item.entry
	e.use(func() { e.users = append(e.users, s) })
	c.notifier.Join(&e.subscriptions, &s.job)
	return s, nil
}

// notify reports the current list if it differs from the last one.
func (s *Subscription) notify() {
	e := s.item.entry
	if e.shown.Load() == nil {
		return
	}
	e.mu.Lock()
	service := e.shown.Load().service
	s.delivering = service.Instances
	e.mu.Unlock()
	defer e.use(func() { s.delivered, s.delivering = s.delivering, nil })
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
