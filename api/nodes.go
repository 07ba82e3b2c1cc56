package api

import (
	"slices"
	"time"
)

// Nodes is the answer to GET /rollcall/v1/nodes.
type Nodes struct {
	Nodes []NodeState `json:"nodes"`
}

// NodeQuery names a node.
type NodeQuery struct {
	Node string `query:"node,required"`
}

// NodeState is the state of one node, as the node that answers knows it.
//
// A field that a peer reports also needs one in its StateReply (server/internal/cluster/peers/internal/peerpb), which Operator.State fills
// and nodeState reads. The console's stream and --watch send an update whenever a state differs, so prefer a metric for
// a value that changes constantly.
type NodeState struct {
	Name         string `json:"name"`
	Address      string `json:"address"` // of HTTP
	Self         bool   `json:"self"`    // the node that answers
	Alive        bool   `json:"alive"`
	Role         string `json:"role"` // leader, follower, candidate; unknown: the node does not respond
	Voter        bool   `json:"voter"`
	Term         uint64 `json:"term"`
	LastIndex    uint64 `json:"lastIndex"`
	AppliedIndex uint64 `json:"appliedIndex"`
	Lag          uint64 `json:"lag"` // log entries that the leader has and this node has not applied

	// LastAddress is the address that a dead node had, if the node that answers has seen it since its own start.
	LastAddress string `json:"lastAddress,omitempty"`
	// CertificateName is a name in the node's certificate, if that is not valid for Address.
	CertificateName string `json:"certificateName,omitempty"`
	// Stale reports that the node has had no leader since its start, so that its
	// persistent data may be out of date.
	Stale bool `json:"stale"`
	// ReadOnly is the reason why the node's disk accepts no writes; empty: it does.
	ReadOnly string `json:"readOnly"`
	// NoLeader is the reason why the node has no leader, and so accepts no persistent writes.
	NoLeader string `json:"noLeader,omitempty"`
	// Undecryptable says which stored data the node cannot decrypt, and what to do.
	Undecryptable string `json:"undecryptable,omitempty"`
	// Warnings are faults that do not affect clients yet.
	Warnings []string `json:"warnings,omitempty"`
	// Secrets are the fingerprints of the node's secrets. The first one is in use.
	Secrets []string `json:"secrets,omitempty"`
	// Providers has NAME:HASH for each identity provider of the node. The hash covers its settings, but not its files.
	Providers []string `json:"providers,omitempty"`
	// DataLost reports that the persistent data was lost, and neither a leader nor a restore has replaced it.
	DataLost bool `json:"dataLost,omitempty"`
	// Removed reports that the cluster has automatically removed the node, which may still serve clients.
	Removed bool `json:"removed,omitempty"`
	// Format is the newest data format that the node reads; 0: unknown.
	Format uint32 `json:"format,omitempty"`

	Version     string `json:"version"`
	Cluster     string `json:"cluster"`  // id of the cluster that the node belongs to; empty: none yet
	NotReady    string `json:"notReady"` // why clients should not use the node; empty: they may
	Ready       bool   `json:"ready"`
	Unreachable string `json:"unreachable,omitempty"` // why the node that answers has not reached this one for a minute; empty: it has
	Draining    bool   `json:"draining"`
	Connections int    `json:"connections"` // of gRPC clients
	Instances   int    `json:"instances"`   // ephemeral ones

	// Moving is the number of further gRPC connections, which were asked to move. On a draining node it includes
	// those that were just closed, since their clients may come back.
	Moving int `json:"moving,omitempty"`
	// Maintenance is set while an operator has drained the node, until it begins to shut down.
	Maintenance bool `json:"maintenance,omitempty"`
	// StopCheck has the obstacle of a missing quorum also for a node that is not drained.
	StopCheck

	// Differs is the number of nodes whose ephemeral instances this node has received
	// completely, but holds in another state than they do. It is 0 unless there is a fault;
	// the node fetches them again.
	Differs  int       `json:"differs"`
	Replicas []Replica `json:"holds,omitempty"` // by node and start, sorted

	// Behind are the nodes whose ephemeral instances reach this node late or not at all. It is set
	// when the nodes have compared their replicas, as they do for the overview.
	Behind []string `json:"behind,omitempty"`
	// FormerVoters are the voters of this node's Raft configuration that have no entry of their own: the
	// names of replaced nodes, or ids where the name is unknown. Only the node that answers has it.
	FormerVoters []string `json:"formerVoters,omitempty"`

	GRPCAddress string  `json:"grpcAddress,omitempty"` // of clients; empty: unknown
	RaftAddress string  `json:"raftAddress,omitempty"` // empty: unknown
	Leader      string  `json:"leader,omitempty"`      // name of the leader, as this node knows it
	Load        float64 `json:"load"`                  // load average of one minute
	CPU         float64 `json:"cpu"`                   // Load divided by the number of CPUs, at most 1
}

// Answers reports whether the node responds, so that the other fields describe its present state.
func (n NodeState) Answers() bool { return n.Alive && n.Role != "unknown" }

// Faults returns the faults that the node reports, apart from readiness.
func (n NodeState) Faults() []string {
	all := append([]string{n.NoLeader, n.ReadOnly, n.Undecryptable}, n.Warnings...)
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}

// Replica is a node's copy of the ephemeral instances of one run of a node. Copies with
// equal digests are equal.
type Replica struct {
	Node      string `json:"node"`
	Instances int    `json:"instances"`
	Digest    string `json:"digest"`         // 16 hexadecimal digits
	Gone      string `json:"gone,omitempty"` // why that node is gone: left, restarted, refused or silent
}

// Activity is the answer to GET /rollcall/v1/activity: the last 15 minutes of the node that answers.
type Activity struct {
	Node    string           `json:"node"`
	Samples []ActivitySample `json:"samples"` // the oldest first
}

// ActivitySample describes the time since the sample before it.
type ActivitySample struct {
	Time             time.Time `json:"time"`
	ChangesPerSecond float64   `json:"changesPerSecond"` // of instances and their settings, in the whole cluster
	Pushes           uint64    `json:"pushes"`
	// PushP99Ms is a time within which 99 % of the pushes were sent after their change. It is a bound of the
	// histogram rollcall_push_delay_seconds, at most its last; 0: there were none.
	PushP99Ms float64 `json:"pushP99Ms"`
}
