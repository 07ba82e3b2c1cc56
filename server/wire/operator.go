package wire

import (
	"slices"
	"time"
)

// Nodes is the answer to GET /rollcall/v1/nodes.
type Nodes struct {
	Nodes []NodeState `json:"nodes"`
}

// NodeState is the state of one node, as the node that answers knows it.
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

	Version     string `json:"version"`
	Cluster     string `json:"cluster"`  // id of the cluster that the node belongs to; empty: none yet
	NotReady    string `json:"notReady"` // why clients should not use the node; empty: they may
	Ready       bool   `json:"ready"`
	Unreachable string `json:"unreachable,omitempty"` // why the node that answers has not reached this one for a minute; empty: it has
	Draining    bool   `json:"draining"`
	Connections int    `json:"connections"` // of gRPC clients
	Instances   int    `json:"instances"`   // ephemeral ones

	// Differs is the number of nodes whose ephemeral instances this node has received
	// completely, but holds in another state than they do. It is 0 unless there is a fault;
	// the node fetches them again.
	Differs  int       `json:"differs"`
	Replicas []Replica `json:"holds,omitempty"` // by node and start, sorted

	RaftAddress string  `json:"raftAddress,omitempty"` // empty: unknown
	Leader      string  `json:"leader,omitempty"`      // name of the leader, as this node knows it
	Load        float64 `json:"load"`                  // load average of one minute
	CPU         float64 `json:"cpu"`                   // used share of all processors
}

// Faults returns what the node reports to be wrong with it, apart from readiness.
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

// Configs is the answer to GET /rollcall/v1/appconfig and /rollcall/v1/appconfig/versions.
type Configs struct {
	Configs []ConfigState `json:"configs"`
}

// ConfigState is a configuration of applications, or one of its former versions.
type ConfigState struct {
	Namespace  string `json:"namespace"`
	Group      string `json:"group"`
	DataID     string `json:"dataId"`
	Type       string `json:"type"`
	MD5        string `json:"md5"`
	Bytes      int    `json:"bytes"`
	ModifiedMs int64  `json:"modifiedMs"`
	User       string `json:"user,omitempty"` // who wrote it
	From       string `json:"from"`           // from which address
	Content    string `json:"content,omitempty"`

	Description string `json:"description,omitempty"`
	App         string `json:"app,omitempty"`
	Tags        string `json:"tags,omitempty"`    // separated by commas
	DataKey     string `json:"dataKey,omitempty"` // of an encrypted content; only beside the content
}

// Checks is the answer to GET /rollcall/v1/checks.
type Checks struct {
	Checks []CheckState `json:"checks"`
	Silent []string     `json:"silentNodes,omitempty"` // that did not say what they probe
}

// The states of a check. All after CheckWaiting say why results do not count as usual.
const (
	CheckUp            = "up"
	CheckDown          = "down"
	CheckWaiting       = "waiting" // for a verdict
	CheckDisputed      = "disputed"
	CheckUnreachable   = "unreachable"
	CheckMisconfigured = "misconfigured"
	CheckFlapping      = "flapping"
	CheckFrozen        = "frozen"
)

// CheckStates returns all states of a check.
func CheckStates() []string {
	return []string{CheckUp, CheckDown, CheckWaiting, CheckDisputed, CheckUnreachable, CheckMisconfigured, CheckFlapping, CheckFrozen}
}

// CheckState describes an instance that the nodes probe.
type CheckState struct {
	Namespace string `json:"namespace"`
	Group     string `json:"group"`
	Service   string `json:"service"`
	Cluster   string `json:"cluster"`
	IP        string `json:"ip"`
	Port      int    `json:"port"`
	Type      string `json:"type"`
	State     string `json:"state"`            // one of CheckStates
	Node      string `json:"node"`             // that decides
	Result    string `json:"result,omitempty"` // of the last probe
	Reason    string `json:"reason,omitempty"`
	TookMs    int64  `json:"tookMs"`
	AgoMs     int64  `json:"agoMs"`             // since the last probe
	NextMs    int64  `json:"nextMs"`            // until the next probe
	SinceMs   int64  `json:"sinceMs,omitempty"` // last change of health, in milliseconds since 1970; 0: none
	Passed    int    `json:"passed"`            // probes in a row
	Failed    int    `json:"failed"`            // probes in a row
}

// Restored is the answer to POST /rollcall/v1/snapshot.
type Restored struct {
	DryRun   bool         `json:"dryRun"`
	Snapshot Backup       `json:"snapshot"`
	Change   BackupChange `json:"change"`
	// Secret is the fingerprint of the secret that seals the restored data; empty: it has no keys.
	Secret  string `json:"secret,omitempty"`
	LeftOut Sealed `json:"leftOut,omitzero"` // see RestoreOptions.WithoutSealed
}

// RestoreOptions are the parameters of POST /rollcall/v1/snapshot.
type RestoreOptions struct {
	DryRun bool // only report what would change
	// SecretFile is the content of a secret file. Its secrets open what those of the cluster do not.
	SecretFile []byte
	// WithoutSealed leaves out what no secret opens, instead of refusing the backup.
	WithoutSealed bool
}

// BackupSecretHeader carries RestoreOptions.SecretFile, with commas between the secrets.
const BackupSecretHeader = "Rollcall-Backup-Secret" //nolint:gosec // the name of a header

// Sealed is the part of a backup that the available secrets do not open.
type Sealed struct {
	Configurations []string `json:"configurations,omitempty"` // as namespace/group/dataId
	Authority      bool     `json:"authority,omitempty"`      // the key of the certificate authority
	TokenKeys      int      `json:"tokenKeys,omitempty"`      // keys that sign the tokens of logins
}

// UnknownSecret stands for the fingerprint of a secret that an earlier version has used.
const UnknownSecret = "unknown"

// Backup describes the content of a snapshot file; raftstore.Backup documents the
// fields.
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

	Users        int `json:"users"`        // with a password
	Applications int `json:"applications"` // users without a password
	Tokens       int `json:"tokens"`       // of applications
	Roles        int `json:"roles"`
	// Configurations includes removed ones whose history is still kept.
	Configurations int `json:"configurations"`
	Verdicts       int `json:"verdicts"` // about the health of instances
	Keys           int `json:"keys"`
	Other          int `json:"other"` // records of all other kinds
	// Secrets are the fingerprints of the secrets that a restore needs, or UnknownSecret.
	Secrets []string `json:"secrets"`
}

// BackupChange counts the records that a restore adds, removes, alters and keeps.
type BackupChange struct {
	Added     int `json:"added"`
	Removed   int `json:"removed"`
	Altered   int `json:"altered"`
	Unchanged int `json:"unchanged"`
}

// Connection describes one gRPC connection for operators.
type Connection struct {
	ID         string
	ClientIP   string // as the client reports it
	RemoteIP   string // as the network reports it
	RemotePort int
	LocalPort  int
	Version    string // name and version of the client
	App        string
	Tenant     string            // empty: the client reported none
	Labels     map[string]string // never nil
	Abilities  map[string]bool   // nil: the client reported none
	Created    time.Time
	Active     time.Time // last message of the client
}

// User is a person or an application that can log in.
type User struct {
	Name     string   `json:"name"`
	Roles    []string `json:"roles"`
	Disabled bool     `json:"disabled"`
	Password bool     `json:"password"` // it has one; otherwise it logs in with secrets only
}

// Role is a role with its rules.
type Role struct {
	Name  string `json:"name"`
	Rules []Rule `json:"rules"`
}

// Rule allows reading (r), writing (w) or both (rw) to the services that match a resource:
// NAMESPACE:GROUP:naming/SERVICE with * for any text.
type Rule struct {
	Resource string `json:"resource"`
	Action   string `json:"action"`
}

// Secret is the secret of an application. Its text is known only to the application.
type Secret struct {
	ID   string    `json:"id"`
	User string    `json:"user"`
	Made time.Time `json:"made"`
}

// Refused is a caller with requests that a node has refused, or would have if it did not only observe.
type Refused struct {
	User       string    `json:"user"` // empty: without a valid login
	Address    string    `json:"address"`
	Agent      string    `json:"agent"`
	Reason     string    `json:"reason"`
	Permission string    `json:"permission"` // that the request needs
	Service    string    `json:"service"`
	Since      time.Time `json:"since"`
	Last       time.Time `json:"last"`
	Count      int       `json:"count"`
}
