package wire

import "rollcall/api"

// Names that programs written for earlier releases use.
//
//nolint:revive // package api describes each type
type (
	Nodes        = api.Nodes        // Deprecated: use [api.Nodes].
	NodeState    = api.NodeState    // Deprecated: use [api.NodeState].
	Replica      = api.Replica      // Deprecated: use [api.Replica].
	Configs      = api.Configs      // Deprecated: use [api.Configs].
	ConfigState  = api.ConfigState  // Deprecated: use [api.ConfigState].
	Checks       = api.Checks       // Deprecated: use [api.Checks].
	CheckState   = api.CheckState   // Deprecated: use [api.CheckState].
	Restored     = api.Restored     // Deprecated: use [api.Restored].
	Backup       = api.Backup       // Deprecated: use [api.Backup].
	BackupChange = api.BackupChange // Deprecated: use [api.BackupChange].
	User         = api.User         // Deprecated: use [api.User].
	Role         = api.Role         // Deprecated: use [api.Role].
	Rule         = api.Rule         // Deprecated: use [api.Rule].
	Secret       = api.Secret       // Deprecated: use [api.Secret].
	Refused      = api.Refused      // Deprecated: use [api.Refused].
)

// The values of CheckState.State.
//
// Deprecated: use those of package api.
const (
	CheckUp            = api.CheckUp
	CheckDown          = api.CheckDown
	CheckWaiting       = api.CheckWaiting
	CheckDisputed      = api.CheckDisputed
	CheckUnreachable   = api.CheckUnreachable
	CheckMisconfigured = api.CheckMisconfigured
	CheckFlapping      = api.CheckFlapping
	CheckFrozen        = api.CheckFrozen
)

// CheckStates returns all states of a check.
//
// Deprecated: use [api.CheckStates].
func CheckStates() []string { return api.CheckStates() }

// ConfigAnswer has the content of a configuration.
//
// Deprecated: use [ConfigContent.Answer].
func ConfigAnswer(content, contentType, md5, dataKey string, modifiedMs int64) *Payload {
	return ConfigContent{Content: content, Type: contentType, MD5: md5, DataKey: dataKey, ModifiedMs: modifiedMs}.Answer()
}
