package confirm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
)

// Nodes is what a wait remembers of the nodes. The zero value belongs to a new wait.
type Nodes struct {
	Began   Moment // of the first round
	Grace   time.Duration
	Runs    map[string]uint64
	Returns map[string]Return
	// MovedBy is the latest time in Returns, and AbruptBy that of an abrupt event. A connection that is much newer
	// belongs to an application that has just started, and that has no earlier state.
	MovedBy, AbruptBy time.Time `json:",omitzero"`
}

// Return is the time by which the clients that a node has lost can be back.
type Return struct {
	Event string
	By    time.Time
}

// Round is the outcome of asking all nodes once.
type Round struct {
	// Unknown are the nodes that keep the wait from being complete, sorted by name.
	Unknown []api.UnknownNode

	began, waitBegan Moment
	grace            time.Duration
	offsets          map[string]time.Duration // from the clock of each node to that of this one
	silent           map[string]bool
	remembers        map[string]bool // the node has answered, and has not restarted since its previous answer
}

// Observe records the round that began at a time: the status in each answer by node, and the nodes without an answer.
func (n *Nodes) Observe(began time.Time, answers map[string]Status, failures []fanout.Failure) Round {
	if n.Runs == nil || n.Returns == nil {
		n.Began = MomentOf(began)
		n.Runs = make(map[string]uint64)
		n.Returns = make(map[string]Return)
	}
	r := Round{
		began: MomentOf(began), waitBegan: n.Began,
		offsets: make(map[string]time.Duration), silent: make(map[string]bool), remembers: make(map[string]bool),
	}
	for _, f := range failures {
		r.silent[f.Node] = true
		r.Unknown = append(r.Unknown, api.UnknownNode{Node: f.Node, Reason: api.UnknownSilent, Text: f.Err.Error()})
	}
	now := time.Now()
	for node, s := range answers {
		run, seen := n.Runs[node]
		r.remembers[node] = !seen || run == s.Run
		n.Runs[node] = s.Run
		n.Grace = max(n.Grace, s.Grace)
		// The node has read its clock during the round. Any other time shows that its clock is wrong.
		if s.Now < r.began || s.Now > MomentOf(now) {
			r.offsets[node] = r.began.sub(s.Now)
		}
		for _, c := range s.Reconnecting {
			n.expect(c, now.Add(c.Left))
		}
	}
	r.grace = n.Grace
	for node, text := range n.unrecovered(answers, now) {
		if !r.silent[node] {
			r.Unknown = append(r.Unknown, api.UnknownNode{Node: node, Reason: api.UnknownReconnecting, Text: text})
		}
	}
	slices.SortFunc(r.Unknown, func(a, b api.UnknownNode) int { return strings.Compare(a.Node, b.Node) })
	return r
}

// expect records the time by which the clients of an event have a new connection.
func (n *Nodes) expect(c Reconnecting, by time.Time) {
	if by.After(n.Returns[c.Node].By) {
		n.Returns[c.Node] = Return{c.Event, by}
	}
	if by.After(n.MovedBy) {
		n.MovedBy = by
	}
	if c.Abrupt && by.After(n.AbruptBy) {
		n.AbruptBy = by
	}
}

// unrecovered describes, by node, the clients that no node may know as subscribers or listeners yet.
func (n *Nodes) unrecovered(answers map[string]Status, now time.Time) map[string]string {
	roundUp := func(d time.Duration) time.Duration { return (d + time.Second - 1).Truncate(time.Second) }
	texts := make(map[string]string)
	for node, s := range answers {
		if client, left := n.slowest(s.Newcomers, now); left > 0 {
			texts[node] = fmt.Sprintf("the client %s is new at node %s, and may need another %s to subscribe or listen again",
				client, node, roundUp(left))
		}
	}
	for node, back := range n.Returns {
		if left := back.By.Sub(now); left > 0 {
			texts[node] = fmt.Sprintf("node %s has %s, and its clients may need another %s to reconnect",
				node, back.Event, roundUp(left))
		}
	}
	return texts
}

// Interrupted describes the node whose shutdown ends a wait.
func Interrupted(node string) api.UnknownNode {
	return api.UnknownNode{Node: node, Reason: api.UnknownReconnecting, Text: "node " + node + " has shut down during the wait"}
}
