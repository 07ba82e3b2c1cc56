package raftstore

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// lagsPerTimeout is how many times the node's lag must fit into a timeout: a vote takes several messages and writes.
	lagsPerTimeout = 8
	// maxStretch limits the factor of the timeouts, and so the failover of an overloaded cluster.
	maxStretch = 8
)

// stretch returns the factor by which a lack of CPU time lengthens this node's timeouts, as Lifeguard does for gossip.
// It is a power of two, because each change restarts the timer of an election.
func (c *Config) stretch() int {
	factor := 1
	if c.Process != nil {
		for need := lagsPerTimeout * c.Process.Lag(); factor < maxStretch && times(factor, c.HeartbeatTimeout) < need; {
			factor *= 2
		}
	}
	return factor
}

func times(factor int, d time.Duration) time.Duration { return time.Duration(factor) * d }

// leases lengthens the lease of a lagging leader, which the library fixes at its start. Within the longer lease, a
// heartbeat succeeds at once and is sent in the background. That only delays the leader's stepping down: commits and
// [confirmations] count real answers.
type leases struct {
	mu       sync.Mutex
	answered map[raft.ServerID]time.Time
	sending  map[raft.ServerID]bool
}

// record stores the result of a heartbeat. A failure ends the lease.
func (l *leases) record(id raft.ServerID, accepted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if accepted {
		l.answered[id] = time.Now()
	} else {
		delete(l.answered, id)
	}
}

// heartbeatInBackground takes over a heartbeat if the node lags, and the server has accepted one within the longer lease.
func (t *peerTransport) heartbeatInBackground(id raft.ServerID, to raft.ServerAddress, args raft.AppendEntriesRequest) bool {
	l, factor := &t.leases, t.s.cfg.stretch()
	l.mu.Lock()
	defer l.mu.Unlock()
	if factor == 1 || time.Since(l.answered[id]) > times(factor, t.s.cfg.leaseTimeout()) {
		return false
	}
	if !l.sending[id] {
		l.sending[id] = true
		t.s.wg.Go(func() {
			_ = t.send(id, to, &args, new(raft.AppendEntriesResponse)) // it records the result
			l.mu.Lock()
			defer l.mu.Unlock()
			delete(l.sending, id)
		})
	}
	return true
}
