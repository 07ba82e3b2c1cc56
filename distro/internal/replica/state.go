package replica

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// State describes the replicas of all nodes for operators.
type State struct {
	Logs       []LogState  // that have not ended, sorted by node and boot id
	Peers      []PeerState // the living ones
	Waiting    int         // clients that are gone, and changes of health, that wait for a sync round
	Tombstones int         // in this node's log
	Repairs    uint64      // logs that were fetched again because of a difference
}

// LogState describes a log. Two nodes agree about it if Length and Digest are equal.
type LogState struct {
	Origin
	Length    uint64
	Instances int
	Digest    uint64
	Death     Death
	Deadline  time.Time // end of the grace period; zero while the origin is alive
}

// PeerState says how many changes of this node a peer has not confirmed.
type PeerState struct {
	Node   string
	Behind uint64
}

// State returns what is known at a time.
func (c *Core) State(now time.Time) State {
	st := State{
		Waiting: c.connWaits.Len() + c.httpWaits.Len(), Tombstones: c.own.removed, Repairs: c.repairs,
	}
	for _, l := range c.ordered {
		if l.ended == 0 {
			st.Logs = append(st.Logs, LogState{l.Origin, l.length, int(l.live), l.digest, l.why, l.deadline})
		}
	}
	slices.SortFunc(st.Logs, func(a, b LogState) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Boot, b.Boot)) })
	for _, p := range c.alive {
		st.Peers = append(st.Peers, PeerState{p.name, c.own.length - min(p.position, c.own.length)})
	}
	return st
}

// Length returns how many changes this node's log has had.
func (c *Core) Length() uint64 { return c.own.length }

// Has reports whether the changes of an origin up to a length are here, or cannot arrive any
// more because another run of the node exists.
func (c *Core) Has(o Origin, length uint64) bool {
	l, p := c.logs[o], c.peers[o.Node]
	arrived := l != nil && l.covers(length)
	restarted := p != nil && p.boot != o.Boot
	return arrived || restarted || o.Node == c.own.Node
}

// Load takes the file of release 0.5.0 or an earlier one, which has the logs of this node, as the logs of dead origins: its
// instances stay listed for the grace period, so that their clients can come back.
func (c *Core) Load(now time.Time, b []byte) error {
	if len(b) == 0 || b[0] != messageVersion {
		return fmt.Errorf("saved instances have another format than %d", messageVersion)
	}
	c.begin(now)
	defer c.flush()
	r := reader(b[1:])
	for len(r.b) > 0 {
		p := r.readPart()
		if l := c.log(p.Origin); r.err == nil && l != nil && l != c.own {
			c.apply(l, &p)
		}
	}
	return r.err
}
