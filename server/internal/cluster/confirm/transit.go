package confirm

import (
	"iter"
	"maps"
	"math/rand/v2"
	"sync"
	"time"

	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/request/agent"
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
	Grace         time.Duration        // for which a lost client is pending
	QueryInterval func() time.Duration // between two queries of a UDP subscriber
	Resumed       func() time.Time     // when it last continued after a pause
	Connections   iter.Seq[Connection]
}

// Transit knows when clients may be between two nodes, so that no node has a receipt for them. Safe for concurrent use.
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

// Grace returns the time for which a lost client is pending.
func (t *Transit) Grace() time.Duration { return t.node.Grace }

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
	Run          uint64 `json:",omitempty"` // differs after a restart
	Now          Moment // by the clock of the node's receipts
	Grace        time.Duration
	Reconnecting []Reconnecting `json:",omitempty"`
	Newcomers    []Newcomer     `json:",omitempty"`
}

// Reconnecting says that clients of a node may be on their way to another one.
type Reconnecting struct {
	Node  string
	Event string        // what the node has done, in the past tense
	Left  time.Duration // until they have a new connection; negative after that time
	// Abrupt is set if the node has not prepared its clients; see [agent.SDK.ForgetsListeners].
	Abrupt bool `json:",omitempty"`
}

// Status returns the status of this node for a wait. Call it before reading the subscribers or listeners.
// keys are the configurations of a wait for listeners.
func (t *Transit) Status(of Audience, keys ...naming.ServiceKey) Status {
	s := Status{Run: t.run, Now: MomentOf(time.Now()), Grace: t.node.Grace}
	s.Newcomers = newcomers(t.connections, of, keys...)
	// An event is reported for as long as one of its clients can be a newcomer.
	expired := func(by time.Time) bool { return time.Since(by) > lateness+agent.FullSyncInterval }
	report := func(r Reconnecting, by time.Time) {
		if !expired(by) {
			r.Left = time.Until(by)
			s.Reconnecting = append(s.Reconnecting, r)
		}
	}
	// The node remembers the clients of a pause, but some of their SDKs take minutes to listen again.
	report(Reconnecting{Node: t.node.Name, Event: "been paused", Abrupt: true}, t.node.Resumed().Add(reconnectTime))

	returnTime := max(t.node.QueryInterval(), queryInterval) + reconnectTime
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.disconnects, func(_ disconnect, at time.Time) bool { return expired(at.Add(returnTime)) })
	for d, at := range t.disconnects {
		report(Reconnecting{Node: d.node, Event: d.event, Abrupt: d.abrupt}, at.Add(returnTime))
	}
	return s
}

// Overflow adds that a node had no space for some departed clients, which may be pending until a time.
func (s *Status) Overflow(node string, until time.Time) {
	if left := time.Until(until); left > 0 {
		const event = "lost more clients than it can remember"
		s.Reconnecting = append(s.Reconnecting, Reconnecting{Node: node, Event: event, Left: left})
	}
}

// Undisturbed returns a node that never loses clients by itself, for tests.
func Undisturbed(name string) Node {
	return Node{
		Name: name, Grace: push.DefaultConfig().Grace, QueryInterval: func() time.Duration { return queryInterval },
		Resumed: func() time.Time { return time.Time{} }, Connections: func(func(Connection) bool) {},
	}
}
