package raftstore

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"rollcall/consistency/peernet"
)

// Config holds the settings of a store. Start from [DefaultConfig].
type Config struct {
	Dir  string // data folder, used by this store alone; created if absent
	Node string // name of this node, unique in the cluster
	// Bind is the host:port to listen on for other nodes; port 0 selects a free port. Empty: a
	// standalone node, which opens no port.
	Bind      string
	Advertise string // host:port that other nodes dial; empty: the bound address
	// Expect selects how a node without data gets its first Raft configuration. With N it
	// waits for N nodes with the same Expect, itself included, which become the first
	// voters together. With 0 it waits until the leader of an existing cluster adds it.
	// Expect has no effect on a node that belongs to a cluster.
	Expect int
	// Transport replaces the listener on Bind, for tests. The store closes it.
	Transport raft.Transport
	// Network makes the connections to other nodes. The store tells it the identity of this
	// node, which is in the data folder. nil: a network of its own.
	Network *peernet.Network
	Metrics prometheus.Registerer // nil: none

	// Process reports how long it has recently taken to notice a message. Timeouts grow with that. Lag must not block.
	// Nil: no lag.
	Process interface{ Lag() time.Duration }

	// HeartbeatTimeout is the time without a message from the leader after which a
	// follower starts an election; the library waits one to two times as long. The
	// methods below derive other timeouts from it.
	HeartbeatTimeout time.Duration
	LeaderWait       time.Duration // longest wait of a write for a leader
	WriteTimeout     time.Duration // longest duration of a write
	// Interval is the time between two reads of the membership and between two health
	// checks by the leader.
	Interval  time.Duration
	DeadAfter time.Duration // the leader removes a node that was not alive for this long

	// SnapshotBytes is the size of the entries that triggers a snapshot, if they also exceed the last
	// snapshot by a quarter. Small entries trigger it sooner, so that they do not slow down a start.
	// The log reaches back to the older of two snapshots, so it holds up to twice as much.
	SnapshotBytes int64
}

// DefaultConfig returns the settings of a production node, without Dir, Node and Bind.
func DefaultConfig() Config {
	return Config{
		Expect:           1,
		HeartbeatTimeout: 500 * time.Millisecond,
		LeaderWait:       2250 * time.Millisecond, // an election takes 0.6 to 1.3 s
		WriteTimeout:     10 * time.Second,
		Interval:         time.Second,
		DeadAfter:        72 * time.Hour,
		SnapshotBytes:    16 << 20,
	}
}

// leaseTimeout is the time without contact to a majority after which a leader steps
// down. Reads do not rely on it, and no follower starts an election sooner, so it is as long as
// the library allows: up to the timeouts of the only voter, which must be below HeartbeatTimeout.
func (c *Config) leaseTimeout() time.Duration { return c.HeartbeatTimeout * 49 / 50 }

// overlapAfter is the time after which a log entry is taken to wait for a distant follower, so that the next one is
// sent beside it.
func (c *Config) overlapAfter() time.Duration { return c.HeartbeatTimeout / 50 }

// stallTimeout is the time after which a blocked disk write or log entry counts as a
// stall.
func (c *Config) stallTimeout() time.Duration { return times(4*c.stretch(), c.HeartbeatTimeout) }

// staleAfter is the time without a leader after which a restarted node serves the state
// that it has.
func (c *Config) staleAfter() time.Duration { return 10 * c.HeartbeatTimeout }

// bootstrapWait is the time for which the set of expected nodes must not change before
// they become the first voters.
func (c *Config) bootstrapWait() time.Duration { return c.Interval / 2 }

// promoteAfter is the time for which a node must be healthy before it gets a vote.
func (c *Config) promoteAfter() time.Duration { return 5 * c.Interval }

// snapshotRetry is the time after which a failed snapshot is repeated.
func (c *Config) snapshotRetry() time.Duration { return 15 * c.Interval }

// Validate returns all faults of the configuration, joined.
func (c *Config) Validate() error {
	var faults []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf("raftstore: "+format, args...))
		}
	}
	check(c.Dir != "", "the data directory is missing")
	check(c.Node != "", "the node has no name")
	check(c.Expect >= 0 && c.Expect <= maxVoters, "%d nodes are expected, 0 to %d are possible", c.Expect, maxVoters)
	check(c.HeartbeatTimeout >= 20*time.Millisecond, "the heartbeat timeout is %s, the minimum is 20ms", c.HeartbeatTimeout)
	check(min(c.LeaderWait, c.WriteTimeout, c.Interval, c.DeadAfter) > 0, "a timeout is not positive")
	check(c.SnapshotBytes > 0, "the snapshot size is not positive")
	return errors.Join(faults...)
}
