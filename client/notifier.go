package client

import (
	"slices"
	"sync"
)

// notifier calls the callbacks of subscriptions and watches, or the tasks of a schedule. It has a few goroutines, and
// never runs one callback twice at the same time.
type notifier struct {
	wg sync.WaitGroup

	mu     sync.Mutex
	queued *sync.Cond
	queue  []listener // without duplicates
	closed bool
}

// listener is a subscription, a watch, a task, or logs or writes changed lists.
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
	n.addLocked(l)
}

func (n *notifier) addLocked(l listener) {
	switch s := l.listening(); {
	case n.closed || s.queued:
	case s.running:
		s.again = true
	default:
		s.queued, n.queue = true, append(n.queue, l)
		n.queued.Signal()
	}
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

// audience holds the listeners of a list, a pattern or a configuration. The mutex of its notifier guards it.
type audience []listener

// attach adds a listener to an audience and notifies it.
func (n *notifier) attach(a *audience, l listener) {
	n.mu.Lock()
	defer n.mu.Unlock()
	*a = append(*a, l)
	n.addLocked(l)
}

func (n *notifier) detach(a *audience, l listener) {
	n.mu.Lock()
	defer n.mu.Unlock()
	*a = slices.DeleteFunc(*a, func(o listener) bool { return o == l })
}

// addAll is add for each listener of an audience.
func (n *notifier) addAll(a *audience) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range *a {
		n.addLocked(l)
	}
}
