package confirm

import (
	"math/rand/v2"
	"sync"
	"time"
)

const (
	// reconnectTime is how long an SDK needs to connect to another node and to subscribe again. The Java SDK
	// repeats its subscriptions every 3 s.
	reconnectTime = 5 * time.Second
	// queryInterval is the default time between two queries of a UDP subscriber, which notices no lost node.
	queryInterval = 10 * time.Second
)

// Node tells a [Transit] about its node.
type Node struct {
	Name          string
	QueryInterval func() time.Duration // between two queries of a UDP subscriber
	Moved         func() time.Time     // when it last asked a client to move
	Resumed       func() time.Time     // when it last continued after a pause
}

// Transit knows when clients may be between two nodes, so that no node reports them. Safe for concurrent use.
type Transit struct {
	node Node
	run  uint64

	mu     sync.Mutex
	losses map[string]loss // by node
}

type loss struct {
	at    time.Time
	event string
}

// NewTransit returns the Transit of a node.
func NewTransit(node Node) *Transit {
	return &Transit{node: node, run: rand.Uint64() | 1, losses: make(map[string]loss)}
}

// Restarted records that a node has restarted, and has forgotten its clients.
func (t *Transit) Restarted(node string) { t.record(node, "restarted") }

// Stopped records that another node has shut down or stopped answering.
func (t *Transit) Stopped(node string) { t.record(node, "stopped") }

func (t *Transit) record(node, event string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.losses[node] = loss{time.Now(), event}
}

// Status is the part of a node's answer that is the same for all waits.
type Status struct {
	Run          uint64         `json:",omitempty"` // differs after a restart
	Reconnecting []Reconnecting `json:",omitempty"`
}

// Legacy reports whether the answer is from release 8d5923b, which sends no status.
func (s Status) Legacy() bool { return s.Run == 0 }

// Reconnecting says that clients of a node may be on their way to another one.
type Reconnecting struct {
	Node  string
	Event string        // what the node has done, in the past tense
	Left  time.Duration // until they can be back
}

// Status returns the status of this node. Call it before reading the clients.
func (t *Transit) Status() Status {
	s := Status{Run: t.run}
	for _, l := range []loss{{t.node.Moved(), "asked clients to move"}, {t.node.Resumed(), "been paused"}} {
		if left := reconnectTime - time.Since(l.at); left > 0 {
			s.Reconnecting = append(s.Reconnecting, Reconnecting{t.node.Name, l.event, left})
		}
	}
	returnTime := max(t.node.QueryInterval(), queryInterval) + reconnectTime
	t.mu.Lock()
	defer t.mu.Unlock()
	for node, l := range t.losses {
		if left := returnTime - time.Since(l.at); left > 0 {
			s.Reconnecting = append(s.Reconnecting, Reconnecting{node, l.event, left})
		} else {
			delete(t.losses, node)
		}
	}
	return s
}

// Undisturbed returns a node that never loses clients by itself, for tests.
func Undisturbed(name string) Node {
	never := func() time.Time { return time.Time{} }
	return Node{Name: name, QueryInterval: func() time.Duration { return queryInterval }, Moved: never, Resumed: never}
}
