package confirm

import (
	"maps"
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
	// slowRedo is how long a slow SDK can be connected before it subscribes again.
	slowRedo = 32 * time.Second
)

// Node tells a [Transit] about its node.
type Node struct {
	Name          string
	QueryInterval func() time.Duration // between two queries of a UDP subscriber
	Moved         func() time.Time     // when it last asked a client to move
	Resumed       func() time.Time     // when it last continued after a pause
	SlowConnected func() time.Time     // when the newest of its clients with a slow SDK connected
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
	// Brief is set for an event that can repeat for a long time. It delays only a wait that may not know those clients.
	Brief bool
}

// ListenerStatus returns the status of this node for a wait for listeners. Call it before reading them.
func (t *Transit) ListenerStatus() Status { return t.status(func() time.Time { return time.Time{} }) }

// SubscriberStatus is ListenerStatus for subscribers, which some SDKs restore long after they have reconnected.
func (t *Transit) SubscriberStatus() Status { return t.status(t.node.SlowConnected) }

func (t *Transit) status(slowConnected func() time.Time) Status {
	s := Status{Run: t.run}
	for _, l := range []loss{{t.node.Moved(), "asked clients to move"}, {t.node.Resumed(), "been paused"}} {
		if left := reconnectTime - time.Since(l.at); left > 0 {
			s.Reconnecting = append(s.Reconnecting, Reconnecting{t.node.Name, l.event, left, true})
		}
	}
	returnTime := max(t.node.QueryInterval(), queryInterval) + reconnectTime
	t.mu.Lock()
	maps.DeleteFunc(t.losses, func(_ string, l loss) bool { return time.Since(l.at) > returnTime+slowRedo })
	losses := maps.Clone(t.losses)
	t.mu.Unlock()
	if len(losses) == 0 {
		return s
	}
	slow := slowRedo - time.Since(slowConnected())
	for node, l := range losses {
		if left := max(returnTime-time.Since(l.at), slow); left > 0 {
			s.Reconnecting = append(s.Reconnecting, Reconnecting{node, l.event, left, false})
		}
	}
	return s
}

// Undisturbed returns a node that never loses clients by itself, for tests.
func Undisturbed(name string) Node {
	never := func() time.Time { return time.Time{} }
	return Node{Name: name, QueryInterval: func() time.Duration { return queryInterval }, Moved: never, Resumed: never, SlowConnected: never}
}
