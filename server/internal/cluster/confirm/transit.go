package confirm

import (
	"iter"
	"maps"
	"math/rand/v2"
	"sync"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/request/agent"
)

const (
	// ReconnectTime is how long an SDK needs to connect to another node and to subscribe again. The Java SDK
	// repeats its subscriptions every 3 s.
	ReconnectTime = 5 * time.Second
	// queryInterval is the default time between two queries of a UDP subscriber, which notices no lost node.
	queryInterval = 10 * time.Second
)

// Node tells a [Transit] about its node.
type Node struct {
	Name          string
	QueryInterval func() time.Duration // between two queries of a UDP subscriber
	Moved         func() time.Time     // when it last asked a client to move
	Resumed       func() time.Time     // when it last continued after a pause
	Reconnected   func() time.Time     // by when the clients whose connections it has closed have new ones
	Connections   iter.Seq[Connection]
}

// Transit knows when clients may be between two nodes, so that no node reports them. Safe for concurrent use.
type Transit struct {
	node Node
	run  uint64

	mu          sync.Mutex
	disconnects map[disconnect]time.Time
}

// disconnect is an event by which a node has lost all its clients.
type disconnect struct {
	node, event string
	abrupt      bool
}

// NewTransit returns the Transit of a node.
func NewTransit(node Node) *Transit {
	return &Transit{node: node, run: rand.Uint64() | 1, disconnects: make(map[disconnect]time.Time)}
}

// Restarted records that a node has restarted, and has forgotten its clients. See [Reconnecting] for abrupt.
func (t *Transit) Restarted(node string, abrupt bool) {
	t.record(disconnect{node, "restarted", abrupt})
}

// Stopped records that another node has shut down or stopped answering.
func (t *Transit) Stopped(node string, abrupt bool) { t.record(disconnect{node, "stopped", abrupt}) }

// DataRestored records that this node serves again after a loss of data. It has refused its clients until now, so each
// connection counts as a new one.
func (t *Transit) DataRestored() { t.record(t.restore()) }

func (t *Transit) restore() disconnect { return disconnect{t.node.Name, "restored its data", true} }

// connections yields those of the node, none of which is older than [Transit.DataRestored].
func (t *Transit) connections(yield func(Connection) bool) {
	t.mu.Lock()
	servesSince := t.disconnects[t.restore()]
	t.mu.Unlock()
	for c := range t.node.Connections {
		if c.Since.Before(servesSince) {
			c.Since = servesSince
		}
		if !yield(c) {
			return
		}
	}
}

func (t *Transit) record(d disconnect) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.disconnects[d] = time.Now()
}

// Status is the part of a node's answer that is the same for all waits.
type Status struct {
	Run          uint64         `json:",omitempty"` // differs after a restart
	Reconnecting []Reconnecting `json:",omitempty"`
	Newcomers    []Newcomer     `json:",omitempty"`
}

// Reconnecting says that clients of a node may be on their way to another one.
type Reconnecting struct {
	Node  string
	Event string        // what the node has done, in the past tense
	Left  time.Duration // until they have a new connection; negative after that time
	// Brief is set for an event that can repeat for a long time. It delays only a wait that may not know those clients.
	Brief bool
	// Abrupt is set if the node has not prepared its clients; see [agent.SDK.ForgetsListeners].
	Abrupt bool `json:",omitempty"`
}

// Status returns the status of this node for a wait. Call it before reading the subscribers or listeners.
// keys are the configurations of a wait for listeners.
func (t *Transit) Status(of Audience, keys ...naming.ServiceKey) Status {
	s := Status{Run: t.run, Newcomers: newcomers(t.connections, of, keys...)}
	self := t.node.Name
	// An event is reported for as long as one of its clients can be a newcomer.
	expired := func(by time.Time) bool { return time.Since(by) > lateness+agent.FullSyncInterval }
	report := func(r Reconnecting, by time.Time) {
		if !expired(by) {
			r.Left = time.Until(by)
			s.Reconnecting = append(s.Reconnecting, r)
		}
	}
	report(Reconnecting{Node: self, Event: "asked clients to move", Brief: true}, t.node.Moved().Add(ReconnectTime))
	report(Reconnecting{Node: self, Event: "closed connections", Brief: true}, t.node.Reconnected())
	report(Reconnecting{Node: self, Event: "been paused", Brief: true, Abrupt: true}, t.node.Resumed().Add(ReconnectTime))

	returnTime := max(t.node.QueryInterval(), queryInterval) + ReconnectTime
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.disconnects, func(_ disconnect, at time.Time) bool { return expired(at.Add(returnTime)) })
	for d, at := range t.disconnects {
		report(Reconnecting{Node: d.node, Event: d.event, Abrupt: d.abrupt}, at.Add(returnTime))
	}
	return s
}

// AtResume reports whether a connection has ended just when this node continued after a pause. Its client may have
// moved at any time during the pause, also before a wait began, so it gets only the time to reconnect.
func (t *Transit) AtResume(ended time.Time) bool {
	return ended.Sub(t.node.Resumed()).Abs() < ReconnectTime
}

// Undisturbed returns a node that never loses clients by itself, for tests.
func Undisturbed(name string) Node {
	never := func() time.Time { return time.Time{} }
	return Node{
		Name: name, QueryInterval: func() time.Duration { return queryInterval },
		Moved: never, Resumed: never, Reconnected: never, Connections: func(func(Connection) bool) {},
	}
}
