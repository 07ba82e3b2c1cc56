package api

import "time"

// Restored is the answer to POST /rollcall/v1/snapshot.
type Restored struct {
	DryRun   bool         `json:"dryRun"`
	Snapshot Backup       `json:"snapshot"`
	Change   BackupChange `json:"change"`
	// Secret is the fingerprint of the secret that seals the restored data; empty: it has no keys.
	Secret  string `json:"secret,omitempty"`
	LeftOut Sealed `json:"leftOut,omitzero"` // see RestoreOptions.WithoutSealed
	// KeepsAccess is set if the snapshot is an earlier state of this cluster, whose users, roles, tokens and keys stay.
	KeepsAccess bool `json:"keepsAccess"`
	Foreign     bool `json:"foreign,omitempty"` // another cluster has saved the snapshot
	// Drained are the persistent instances that a recovery drains, because the snapshot has their drains.
	Drained []string `json:"drained,omitempty"`
	// SkippedApprovals are the settings of the snapshot that name a role which no longer exists. Their namespaces keep
	// the present setting.
	SkippedApprovals []SkippedApproval `json:"skippedApprovals,omitempty"`
	// Plan identifies the Differences of a dry run; see [RestoreOptions].
	Plan string `json:"plan,omitempty"`
	// Previous is the backup of the replaced data; nil in a dry run, and if the cluster had no data or loses none.
	Previous *SavedBackup `json:"previous,omitempty"`
	// Lacking are the nodes that have not confirmed a restore which replaces users. They may still accept the previous ones.
	Lacking []string `json:"lacking,omitempty"`
	// Differences has the removed, the altered and then the added items, each by kind, and those with
	// Grants first.
	Differences []BackupDifference `json:"differences,omitzero"`
}

// SkippedApproval is the approval of a namespace in a snapshot.
type SkippedApproval struct {
	Namespace string `json:"namespace"`
	Approvers string `json:"approvers"` // the role
}

// BackupFiles is the answer to GET /rollcall/v1/snapshots: the backups that one node has saved by itself.
type BackupFiles struct {
	Node      string       `json:"node"`
	Directory string       `json:"directory"`
	Items     []BackupFile `json:"items"` // the newest first
}

// BackupFile is a backup in [BackupFiles].
type BackupFile struct {
	Name     string    `json:"name"`
	Occasion string    `json:"occasion"` // daily, before-restore or before-keys
	Time     time.Time `json:"time"`     // when it was written
	Bytes    int64     `json:"bytes"`
}

// BackupQuery names a file of [BackupFiles].
type BackupQuery struct {
	Name string `query:"name,required"`
}

// SavedBackup is a file in the backup directory of a node.
type SavedBackup struct {
	Node string `json:"node"`
	File string `json:"file"`
}

// BackupDifference is an item that a restore changes. It has no passwords, tokens or contents.
type BackupDifference struct {
	Action  string   `json:"action"` // removed, altered or added
	Kind    string   `json:"kind"`   // such as configuration, instance, user, role or token
	Name    string   `json:"name"`
	Fields  []string `json:"fields,omitempty"`  // names of the altered ones
	Grants  []string `json:"grants,omitempty"`  // access that the restore brings back, such as "role admin"
	Revokes []string `json:"revokes,omitempty"` // access that it ends
}

// The actions of a [BackupDifference].
const (
	BackupRemoved = "removed"
	BackupAltered = "altered"
	BackupAdded   = "added"
)

// RestoreOptions are the parameters of POST /rollcall/v1/snapshot.
type RestoreOptions struct {
	DryRun bool // only report what would change
	// SecretFile is the content of a secret file. Its secrets open what those of the cluster do not.
	SecretFile []byte
	// WithoutSealed leaves out what no secret opens, instead of refusing the backup.
	WithoutSealed bool
	// Plan is [Restored].Plan of a dry run. The restore is refused if it would change other items. Empty: any.
	Plan string
}

// BackupSecretHeader carries RestoreOptions.SecretFile, with commas between the secrets.
const BackupSecretHeader = "Rollcall-Backup-Secret" //nolint:gosec // the name of a header

// Sealed is the part of a backup that the available secrets do not open.
type Sealed struct {
	Configurations []string `json:"configurations,omitempty"` // as namespace/group/dataId
	Checks         []string `json:"checks,omitempty"`         // their credentials; as namespace/group/service/cluster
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
	// Configurations also counts removed ones that still have a history, unless the secret of the backup is known.
	Configurations int `json:"configurations"`
	// ConfigVersions counts live and former versions. Before format 6 they are part of their configuration.
	ConfigVersions int `json:"configVersions"`
	Verdicts       int `json:"verdicts"` // about the health of instances
	Keys           int `json:"keys"`
	Other          int `json:"other"` // records of all other kinds
	// Secrets are the fingerprints of the secrets that a restore needs, or UnknownSecret.
	Secrets []string `json:"secrets"`
}

// BackupChange counts the items of [Restored.Differences] by their action, and the other items of the snapshot.
type BackupChange struct {
	Added     int `json:"added"`
	Removed   int `json:"removed"`
	Altered   int `json:"altered"`
	Unchanged int `json:"unchanged"`
}
