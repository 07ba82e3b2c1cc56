package admission

import (
	"container/list"
	"context"
	"sync"
	"time"
)

// The estimated CPU time of each kind of work, in requests.
const (
	requestCost    = 1
	connectionCost = 4
	pushesCost     = 16
)

const (
	// targetDelay is the wait of a request beyond which new connections are held. SDKs wait 3 s for an answer.
	targetDelay = 500 * time.Millisecond
	// maxHold and maxHeld are the time and the number beyond which held connections are admitted anyway.
	maxHold = 5 * time.Second
	maxHeld = 4096
	// cycle is the number of turns in which pushes and held connections get at least one each.
	cycle = 64
)

// Queue admits the work of clients at the rate at which the CPUs finish it. A nil Queue admits all requests and
// connections at once. Safe for concurrent use.
type Queue struct {
	awaitRound func() // returns when the work that is ready now has run
	close      func() error

	mu                            sync.Mutex
	requests, connections, pushes lane
	size                          int // the work of this round
	budget                        int // that is left in this round; positive only if nothing waits
	turns                         int
	overload                      overload
	lag                           lag
}

// lane holds one kind of waiters, the oldest first.
type lane struct {
	list.List
	cost int
}

type waiter struct {
	since  time.Time
	gone   func() bool // of a connection
	result chan bool   // capacity 1
}

// New returns a queue that follows the scheduler of the process.
func New() (*Queue, error) {
	e, err := newEcho()
	if err != nil {
		return nil, err
	}
	q := NewPaced(e.await)
	q.close = e.close
	return q, nil
}

// NewPaced returns a queue whose rounds end when a function returns.
func NewPaced(awaitRound func()) *Queue {
	return &Queue{
		awaitRound: awaitRound, close: func() error { return nil }, size: roundCost, budget: roundCost,
		requests: lane{cost: requestCost}, connections: lane{cost: connectionCost}, pushes: lane{cost: pushesCost},
	}
}

// Close releases the files of the queue. Waiters are still admitted.
func (q *Queue) Close() error { return q.close() }

// Request waits until a request from an address may be served, and returns false if ctx ends first. A connection with
// concurrent requests must pass them through a [Line].
func (q *Queue) Request(ctx context.Context, from string) (admitted bool) {
	return q == nil || q.wait(ctx, &q.requests, from, nil)
}

// Connection waits until a new connection from an address may begin its handshake. It returns false if ctx ends first,
// or if gone reports that the client has given up. gone must not block.
func (q *Queue) Connection(ctx context.Context, from string, gone func() bool) (admitted bool) {
	return q == nil || q.wait(ctx, &q.connections, from, gone)
}

// Pushes waits until about a millisecond of pushes may be sent.
func (q *Queue) Pushes() { q.wait(context.Background(), &q.pushes, "", nil) }

func (q *Queue) wait(ctx context.Context, l *lane, from string, gone func() bool) (admitted bool) {
	q.mu.Lock()
	if q.budget > 0 {
		q.budget -= l.cost
		if q.budget <= 0 {
			q.lag.begin(time.Now())
			go q.dispatch()
		}
		q.mu.Unlock()
		return true
	}
	w := &waiter{time.Now(), gone, make(chan bool, 1)}
	place := l.PushBack(w)
	q.overload.count(w.since, from)
	q.mu.Unlock()
	select {
	case admitted = <-w.result:
		return admitted
	case <-ctx.Done():
		q.mu.Lock()
		defer q.mu.Unlock()
		l.Remove(place) // no effect if it has just been admitted
		return false
	}
}

// dispatch is the goroutine that runs while the budget is spent.
func (q *Queue) dispatch() {
	for spent := true; spent; {
		q.awaitRound()
		spent = q.beginRound(time.Now())
	}
}

// beginRound admits waiters for the budget of a new round, and reports whether that is spent.
func (q *Queue) beginRound(now time.Time) (spent bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.size = nextRoundSize(q.size, q.lag.end(now))
	q.overload.observe(now, max(q.requests.longestWait(now), q.connections.longestWait(now)))
	for held := &q.connections; held.Len() > 0 && held.Front().Value.(*waiter).gone(); {
		held.release(held.Front(), false)
	}
	for q.budget += q.size; q.budget > 0; q.turns++ {
		l, place := q.nextLocked(now)
		if place == nil { // the next rounds are short for lack of work, which says nothing about the CPUs
			q.size, q.budget = roundCost, min(q.budget, roundCost)
			return false
		}
		q.budget -= l.cost
		l.release(place, true)
	}
	q.lag.begin(now)
	return true
}

// nextLocked returns the waiter whose turn it is; nil if there is none.
//
// Requests get the turns by default. Held connections get every second turn while requests wait only briefly, or when
// they are overdue. So that neither starves, pushes get the first turn of each cycle, and connections the second.
func (q *Queue) nextLocked(now time.Time) (*lane, *list.Element) {
	held, alternate := &q.connections, q.turns%2 == 1
	overdue := held.longestWait(now) > maxHold || held.Len() > maxHeld
	hasRoom := q.requests.Len() == 0 || alternate && q.requests.longestWait(now) < targetDelay
	switch {
	case q.pushes.Len() > 0 && q.turns%cycle == 0:
		return &q.pushes, q.pushes.Front()
	case overdue && alternate:
		return held, held.Front()
	case held.Len() > 0 && (hasRoom || q.turns%cycle == 1):
		return held, held.Back() // it has the most time left for its handshake
	case q.requests.Len() > 0:
		return &q.requests, q.requests.Front()
	}
	return &q.pushes, q.pushes.Front()
}

func (l *lane) release(place *list.Element, admitted bool) {
	l.Remove(place).(*waiter).result <- admitted
}

func (l *lane) longestWait(now time.Time) time.Duration {
	if l.Len() == 0 {
		return 0
	}
	return now.Sub(l.Front().Value.(*waiter).since)
}

// Line lets the requests of one connection proceed one at a time, in the order of their arrival.
type Line chan struct{}

// NewLine returns an empty line.
func NewLine() Line { return make(Line, 1) }

// Enter waits until all earlier requests have left, and returns false if ctx ends first.
func (l Line) Enter(ctx context.Context) bool {
	select {
	case l <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// Leave lets the next request proceed.
func (l Line) Leave() { <-l }
