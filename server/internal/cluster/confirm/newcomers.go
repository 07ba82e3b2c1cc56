package confirm

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/request/agent"
)

const (
	// restoreTime is how long an SDK needs for its other subscriptions or listeners after the first one.
	restoreTime = time.Second
	// lateness is how long after the expected time a new connection is still attributed to an event. An SDK may
	// first try a node that has stopped.
	lateness = 10 * time.Second
	// maxClientName bounds the text that a client has chosen for itself, in bytes.
	maxClientName = 200
)

// Audience is the kind of clients that a wait is for.
type Audience uint8

// The audiences of drains and of configurations.
const (
	Subscribers Audience = iota
	Listeners
)

// Connection is a gRPC connection of a client.
type Connection struct {
	Audience       Audience
	IP, App, Agent string
	Since          time.Time
	Restored       time.Time                    // when it first subscribed or listened; zero: it has not
	ListensTo      func(naming.ServiceKey) bool // nil: to nothing
}

// listensToAll reports whether a wait for these configurations counts the client, whatever else it has forgotten.
func (c Connection) listensToAll(keys []naming.ServiceKey) bool {
	lacks := func(k naming.ServiceKey) bool { return !c.ListensTo(k) }
	return c.ListensTo != nil && len(keys) > 0 && !slices.ContainsFunc(keys, lacks)
}

// Newcomer is a new connection whose SDK may still repeat the subscriptions or listeners of a previous one. Its node
// cannot tell whether there was one, so the wait compares its age with the events of all nodes.
type Newcomer struct {
	Client     string
	Age        time.Duration
	Left       time.Duration // until it has repeated them; negative after that time
	LeftAbrupt time.Duration // the same if the previous connection has ended abruptly
}

// newcomers returns one of the connections whose times are equal in whole seconds, so that their number is bounded.
func newcomers(connections iter.Seq[Connection], of Audience, keys ...naming.ServiceKey) []Newcomer {
	now, distinct := time.Now(), make(map[[3]time.Duration]Newcomer)
	for c := range connections {
		restored := !c.Restored.IsZero() && now.Sub(c.Restored) >= restoreTime
		if c.Audience != of || restored || c.listensToAll(keys) {
			continue
		}
		n := Newcomer{Age: now.Sub(c.Since)}
		usual, abrupt := c.recoveryTimes()
		n.Left, n.LeftAbrupt = usual-n.Age, abrupt-n.Age
		key := [3]time.Duration{n.Age.Truncate(time.Second), usual, abrupt}
		if n.LeftAbrupt > distinct[key].LeftAbrupt {
			name := strings.TrimSpace(fmt.Sprintf("%s at %s (%s)", agent.AppName(c.App), c.IP, c.Agent))
			n.Client = printable.Clip(printable.Text(name), maxClientName)
			distinct[key] = n
		}
	}
	return slices.Collect(maps.Values(distinct))
}

// recoveryTimes returns how long the SDK can be connected before it subscribes or listens again.
func (c Connection) recoveryTimes() (usual, abrupt time.Duration) {
	switch sdk := agent.Of(c.Agent); {
	case c.Audience == Subscribers:
		return sdk.SubscribesWithin, sdk.SubscribesWithin
	case sdk.ForgetsListeners:
		return sdk.ListensWithin, agent.FullSyncInterval
	default:
		return sdk.ListensWithin, sdk.ListensWithin
	}
}

// slowest returns the newcomer for which the wait may have to last longest, and that time; 0 if there is none.
func (n *Nodes) slowest(newcomers []Newcomer, now time.Time) (client string, longest time.Duration) {
	for _, c := range newcomers {
		var left time.Duration
		switch connected := now.Add(-c.Age - lateness); {
		case connected.Before(n.AbruptBy):
			left = c.LeftAbrupt
		case connected.Before(n.MovedBy):
			left = c.Left
		}
		if left > longest {
			client, longest = c.Client, left
		}
	}
	return client, longest
}
