package naming

import "time"

// The types of this file are copies, because their successors are in packages that import this
// one. Those with JSON tags decode the answers of a node.

// Backup describes the content of a snapshot file.
//
// Deprecated: Use Backup of rollcall/api.
type Backup struct {
	Bytes      int64          `json:"bytes"`
	Format     int            `json:"format"`
	Index      uint64         `json:"index"`
	Time       time.Time      `json:"time,omitzero"`
	Cluster    string         `json:"cluster"`
	Services   int            `json:"services"`
	Instances  int            `json:"instances"`
	Settings   int            `json:"settings"`
	Overrides  int            `json:"overrides"`
	Switches   int            `json:"switches"`
	Clusters   int            `json:"clusters"`
	Recorded   int            `json:"recorded"`
	Namespaces map[string]int `json:"namespaces"`
}

// BackupChange counts the records that a restore adds, removes, alters and keeps.
//
// Deprecated: Use BackupChange of rollcall/api.
type BackupChange struct {
	Added     int `json:"added"`
	Removed   int `json:"removed"`
	Altered   int `json:"altered"`
	Unchanged int `json:"unchanged"`
}

// NodeState is the state of one node. No node reports Refused and DifferingBuckets.
//
// Deprecated: Use NodeState of rollcall/api.
type NodeState struct {
	Name             string    `json:"name"`
	Address          string    `json:"address"`
	Self             bool      `json:"self"`
	Alive            bool      `json:"alive"`
	Role             string    `json:"role"`
	Voter            bool      `json:"voter"`
	Term             uint64    `json:"term"`
	LastIndex        uint64    `json:"lastIndex"`
	AppliedIndex     uint64    `json:"appliedIndex"`
	Lag              uint64    `json:"lag"`
	Stale            bool      `json:"stale"`
	ReadOnly         string    `json:"readOnly"`
	Refused          string    `json:"refused"`
	Version          string    `json:"version"`
	Ready            bool      `json:"ready"`
	Draining         bool      `json:"draining"`
	Connections      int       `json:"connections"`
	Instances        int       `json:"instances"`
	Differs          int       `json:"differs"`
	DifferingBuckets int       `json:"differingBuckets"`
	Holds            []Holding `json:"holds,omitempty"`
	RaftAddress      string    `json:"raftAddress,omitempty"`
	Leader           string    `json:"leader,omitempty"`
	Load             float64   `json:"load"`
	CPU              float64   `json:"cpu"`
}

// Holding is a node's copy of the ephemeral instances of one run of a node.
//
// Deprecated: Use Replica of rollcall/api.
type Holding struct {
	Node      string `json:"node"`
	Instances int    `json:"instances"`
	Digest    string `json:"digest"`
	Gone      string `json:"gone,omitempty"`
}

// Connection describes one gRPC connection for operators.
//
// Deprecated: Use Connection of rollcall/api.
type Connection struct {
	ID         string
	ClientIP   string
	RemoteIP   string
	RemotePort int
	LocalPort  int
	Version    string
	App        string
	Tenant     string
	Labels     map[string]string
	Abilities  map[string]bool
	Created    time.Time
	Active     time.Time
}

// PushState counts pushes since the last reset.
//
// Deprecated: Use State of rollcall/push.
type PushState struct {
	Succeeded, Failed int64
	AvgMs, MaxMs      int64
}
