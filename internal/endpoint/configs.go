//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// Single configurations.
var (
	GetConfig    = Endpoint[api.ConfigQuery, None, api.Config]{Method: "GET", Path: "config"}
	ChangeConfig = Endpoint[api.ConfigName, api.ConfigChange, api.ConfigChanged]{
		Method: "PATCH", Path: "config", Timeout: bulkTimeout,
	}
	DeleteConfig = Endpoint[api.ConfigRemoval, None, api.ConfigChanged]{Method: "DELETE", Path: "config"}
	ListVersions = Endpoint[api.ConfigHistoryQuery, None, api.List[api.ConfigState]]{
		Method: "GET", Path: "config/history",
	}
	RestoreVersion = Endpoint[api.ConfigName, api.ConfigRestore, api.ConfigChanged]{Method: "POST", Path: "config/restore"}
	RestoreRemoved = Endpoint[None, api.RemovedConfigs, api.RestoredConfigs]{
		Method: "POST", Path: "configs/restore", Timeout: bulkTimeout,
	}
)

// Reads of many configurations.
var (
	ListConfigs      = Endpoint[api.ConfigsQuery, None, api.List[api.ConfigState]]{Method: "GET", Path: "configs"}
	ListConfigValues = Endpoint[api.ConfigValuesQuery, None, api.List[api.ConfigValue]]{
		Method: "GET", Path: "configs/values",
	}
	GetContents = Endpoint[api.ConfigContentsQuery, None, api.List[api.ConfigState]]{
		Method: "GET", Path: "configs/contents",
	}
	CompareConfigs = Endpoint[api.ConfigComparisonQuery, None, api.ConfigComparison]{
		Method: "GET", Path: "configs/compare",
	}
	CompareKeys = Endpoint[api.KeyComparisonQuery, None, api.KeyComparison]{
		Method: "GET", Path: "configs/compare/keys",
	}
	SearchConfigs = Endpoint[api.ConfigSearchQuery, api.ConfigSearch, api.ConfigMatches]{
		Method: "POST", Path: "configs/search", Timeout: bulkTimeout,
	}
	ExportConfigs = Endpoint[api.ConfigSelection, None, Zip]{Method: "GET", Path: "configs/export"}
	ListBatches   = Endpoint[api.BatchesQuery, None, api.List[api.RecentBatch]]{
		Method: "GET", Path: "configs/batches", Timeout: bulkTimeout,
	}
)

// Changes of many configurations.
var (
	ImportConfigs    = Endpoint[api.ImportQuery, Zip, api.Imported]{Method: "POST", Path: "configs/import"}
	CloneConfigs     = Endpoint[api.CloneQuery, None, api.Imported]{Method: "POST", Path: "configs/clone"}
	DeleteConfigs    = Endpoint[api.RemoveConfigsQuery, None, api.Imported]{Method: "DELETE", Path: "configs"}
	UndoBatch        = Endpoint[api.UndoQuery, None, api.Imported]{Method: "POST", Path: "configs/undo"}
	ReplaceConfigKey = Endpoint[None, None, None]{Method: "POST", Path: "configs/key", Timeout: api.MaxKeyReplacement}
)

// Gray releases.
var (
	ListReleases = Endpoint[api.ConfigReleasesQuery, None, api.List[api.ConfigRelease]]{
		Method: "GET", Path: "configs/releases",
	}
	GetRelease   = Endpoint[api.ConfigReleaseName, None, api.ConfigState]{Method: "GET", Path: "config/release"}
	MatchRelease = Endpoint[api.ConfigRuleMatchQuery, None, api.ConfigRuleMatch]{
		Method: "GET", Path: "config/release/match",
	}
	SetRelease = Endpoint[api.ConfigName, api.ConfigReleaseChange, api.ConfigReleaseChanged]{
		Method: "PUT", Path: "config/release", Timeout: bulkTimeout,
	}
	GetRollout  = Endpoint[api.RolloutName, None, api.Rollout]{Method: "GET", Path: "config/rollout"}
	StopRelease = Endpoint[api.ConfigReleaseEnd, None, api.ConfigReleaseChanged]{
		Method: "DELETE", Path: "config/release",
	}
	PromoteRelease = Endpoint[api.ConfigReleaseEnd, None, api.ConfigReleaseChanged]{
		Method: "POST", Path: "config/release/promote",
	}
)

// Listeners.
var (
	ListListeners = Endpoint[api.ConfigListenersQuery, None, api.ConfigListeners]{
		Method: "GET", Path: "config/listeners",
	}
	ListListened = Endpoint[api.AddressListenersQuery, None, api.List[api.ConfigListener]]{
		Method: "GET", Path: "configs/listeners",
	}
	WaitForListeners = Endpoint[None, api.ConfigWait, api.ConfigProgress]{Method: "POST", Path: "configs/wait"}
)

// The syntax check.
var (
	GetSyntaxMode = Endpoint[api.SyntaxQuery, None, api.SyntaxSetting]{Method: "GET", Path: "appconfig/syntax"}
	SetSyntaxMode = Endpoint[api.SyntaxQuery, api.SyntaxChange, api.SyntaxSetting]{Method: "PUT", Path: "appconfig/syntax"}
	CheckSyntax   = Endpoint[None, api.SyntaxText, api.SyntaxVerdict]{Method: "POST", Path: "appconfig/check"}
	MergeContents = Endpoint[None, api.MergeRequest, api.MergeResult]{Method: "POST", Path: "appconfig/merge"}
)

// Proposals.
var (
	ListProposals = Endpoint[api.ProposalsQuery, None, api.List[api.Proposal]]{Method: "GET", Path: "proposals"}
	GetProposal   = Endpoint[api.ProposalQuery, None, api.ProposalReview]{
		Method: "GET", Path: "proposal", Timeout: bulkTimeout,
	}
	ApproveProposal = Endpoint[api.ProposalName, api.ProposalApproval, api.ProposalReview]{
		Method: "POST", Path: "proposal/approve", Timeout: bulkTimeout,
	}
	RejectProposal = Endpoint[api.ProposalName, api.ProposalRejection, api.ProposalReview]{
		Method: "POST", Path: "proposal/reject", Timeout: bulkTimeout,
	}
)
